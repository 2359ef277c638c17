/** Requests that read and change the organization's team. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, users } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/users";
import { t, tOr } from "@/kit/language";
import { organizerId } from "@/teams/acting";
import type { Access, Role } from "@/teams/roles";
import { toFormErrors } from "@/users/formSubmit";

export type Member = components["schemas"]["TeamMemberView"];
export type Invitation = components["schemas"]["TeamInvitationView"];

const ORGANIZATION = "/organizations/{organization_id}";

function withPath<Path extends object>(path: Path) {
  return { path: { organization_id: organizerId.value, ...path } };
}

/** Returns the request fields for a role and an event limit. An owner cannot be limited. */
export function accessBody({ role, eventIds }: Access) {
  return { role: role as Role, eventIds: role === "owner" ? null : eventIds };
}

export function useTeam() {
  return useQuery({
    key: () => ["team", organizerId.value],
    query: () => body(users.GET(`${ORGANIZATION}/team`, { params: withPath({}) })),
    staleTime: 0,
  });
}

export function useSecondFactorPolicy() {
  return useQuery({
    key: () => ["team", organizerId.value, "second-factor policy"],
    query: () => body(users.GET(`${ORGANIZATION}/second-factor-policy`, { params: withPath({}) })),
  });
}

export function setSecondFactorPolicy(required: boolean) {
  const options = { params: withPath({}), body: { required } };
  return body(users.PUT(`${ORGANIZATION}/second-factor-policy`, options));
}

export function useTeamAuditLog() {
  return useInfiniteQuery({
    key: () => ["team", organizerId.value, "audit log"],
    query: ({ pageParam }) => {
      const params = { ...withPath({}), query: { cursor: pageParam || undefined } };
      return body(users.GET(`${ORGANIZATION}/audit-log`, { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

/** Sends an invitation. It replaces an earlier invitation to the same email address. */
export function invite(email: string, access: Access) {
  const options = { params: withPath({}), body: { email, ...accessBody(access) } };
  return body(users.POST(`${ORGANIZATION}/invitations`, options));
}

export function revokeInvitation({ id }: Invitation) {
  const params = withPath({ invitation_id: id });
  return body(users.DELETE(`${ORGANIZATION}/invitations/{invitation_id}`, { params }));
}

export function updateMember({ userId }: Member, access: Access) {
  const options = { params: withPath({ user_id: userId }), body: accessBody(access) };
  return body(users.PUT(`${ORGANIZATION}/members/{user_id}`, options));
}

export function removeMember({ userId }: Member) {
  const params = withPath({ user_id: userId });
  return body(users.DELETE(`${ORGANIZATION}/members/{user_id}`, { params }));
}

export function errorText(error: unknown): string {
  if (!(error instanceof ApiError)) return t("problem.notSaved");
  return tOr(`teams.error.${error.code}`, toFormErrors(error)[""] ?? t("problem.notSaved"));
}
