/** The names and descriptions of team roles. */
import { t, tOr } from "@/kit/language";

export const ROLES = ["owner", "manager", "finance", "door-lead", "scanner"] as const;
export type Role = (typeof ROLES)[number];

/** The role and event limit of a member or an invitation. */
export interface Access {
  role: string;
  eventIds: string[] | null;
}

export function roleName(role: string): string {
  return tOr(`teams.role.${role}`, role);
}

export function roleHint(role: string): string {
  return tOr(`teams.roleHint.${role}`, "");
}

/** Formats a role and its event limit, such as `Manager · 2 events`. */
export function describeAccess({ role, eventIds }: Access): string {
  const limit = eventIds ? t("teams.eventCount", { count: eventIds.length }) : t("teams.allEvents");
  return `${roleName(role)} · ${limit}`;
}
