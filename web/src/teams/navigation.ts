/** Router guards that enter and leave the workspace of a team. */
import { shallowRef } from "vue";
import type { RouteLocationNormalized, RouteLocationRaw, Router } from "vue-router";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { mayOpen } from "@/teams/access";
import { acting, hasLostAccess, type Membership } from "@/teams/acting";
import { fetchMemberships, lacksSecondFactor, selectedTeam, selectTeam } from "@/teams/memberships";
import { onTeamRejection } from "@/teams/requests";
import { isOrganization } from "@/users/session";

// These error codes can mean that the member's role or the team's policy has changed.
const OUTDATED_ACCESS = ["permission-denied", "second-factor-required"];

/** The name of the organization whose workspace was closed because the membership ended. */
export const removedFrom = shallowRef("");

/** Decides who an organizer page acts for. Redirects if the user may not open the page. */
export async function checkOrganizerAccess(
  to: RouteLocationNormalized,
): Promise<true | RouteLocationRaw> {
  const params = { language: to.params.language };
  const previous = selectedTeam.value;
  if (!previous && isOrganization.value) return true;
  if (!previous || !acting.value) {
    // If the request fails, the stored membership is used. The services check it on every request.
    const memberships = await fetchMemberships().catch(() => undefined);
    if (previous && !selectedTeam.value) removedFrom.value = previous.name;
    if (!previous && memberships?.length === 0) return { name: "forbidden", params, replace: true };
    if (!previous && memberships?.length === 1) selectTeam(memberships[0] ?? null);
  }
  if (!selectedTeam.value)
    return { name: "teams", params, query: previous ? {} : { next: to.fullPath } };
  if (lacksSecondFactor(selectedTeam.value))
    return { name: "teams", params, query: { next: to.fullPath } };
  if (isAllowed(to, selectedTeam.value)) return true;
  // Every link to the workspace leads to the dashboard, so this redirect is not an error.
  if (to.name !== "dashboard") showToast(t("teams.notAllowed"), "bad");
  return { name: to.name === "organizerEvents" ? "teams" : "organizerEvents", params };
}

function isAllowed({ name, params }: RouteLocationNormalized, membership: Membership): boolean {
  return mayOpen(String(name), String(params.id ?? ""), membership);
}

/** Acts for the chosen team on organizer pages, and leaves a page when access to it ends. */
export function followTeamAccess(router: Router): void {
  let isRefreshing = false;

  router.afterEach((to, _from, failure) => {
    if (failure) return;
    acting.value = to.meta.for === "organization" ? selectedTeam.value : null;
    hasLostAccess.value = false;
    if (to.name !== "teams") removedFrom.value = "";
  });

  function leavePage(name: string): void {
    hasLostAccess.value = true;
    void router.replace({ name });
  }

  function leaveWorkspace({ name }: Membership): void {
    selectTeam(null);
    removedFrom.value = name;
    leavePage("teams");
  }

  async function refreshPermissions(membership: Membership): Promise<void> {
    isRefreshing = true;
    await fetchMemberships().catch(() => undefined);
    isRefreshing = false;
    if (acting.value?.organizationId !== membership.organizationId) return;
    if (!selectedTeam.value) return leaveWorkspace(membership);
    acting.value = selectedTeam.value;
    if (lacksSecondFactor(acting.value)) return leavePage("teams");
    if (isAllowed(router.currentRoute.value, acting.value)) return;
    showToast(t("teams.notAllowed"), "bad");
    leavePage("organizerEvents");
  }

  onTeamRejection((code, organizationId) => {
    const membership = acting.value;
    if (membership?.organizationId !== organizationId || hasLostAccess.value) return;
    if (code === "not-a-member") leaveWorkspace(membership);
    else if (OUTDATED_ACCESS.includes(code) && !isRefreshing) void refreshPermissions(membership);
  });
}
