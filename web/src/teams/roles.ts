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
  return `${roleName(role)} · ${describeEventLimit(eventIds)}`;
}

export function describeEventLimit(eventIds: string[] | null): string {
  return eventIds ? t("teams.eventCount", { count: eventIds.length }) : t("teams.allEvents");
}

const MAX_EVENTS = 100;

/** Returns an error message if an event limit has no events or too many. */
export function eventLimitError(eventIds: string[] | null): string | undefined {
  const isValid = !eventIds || (eventIds.length >= 1 && eventIds.length <= MAX_EVENTS);
  return isValid ? undefined : t("teams.chooseEvents", { max: MAX_EVENTS });
}
