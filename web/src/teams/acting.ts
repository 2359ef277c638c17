/** The organization that the current page acts for, and what the user may do for it. */
import { computed, shallowRef } from "vue";
import type { components } from "@/api/types/users";
import { userId } from "@/users/session";

export type Membership = components["schemas"]["MembershipView"];
/** The permissions of services/contracts/teams.py. */
export type Permission =
  | "read-events"
  | "edit-events"
  | "read-sales"
  | "read-orders"
  | "refund"
  | "contact-attendees"
  | "check-in"
  | "manage-door"
  | "read-finances"
  | "manage-payouts"
  | "edit-profile"
  | "manage-audience"
  | "manage-integrations"
  | "manage-team";

/** The membership in use. The router sets it on organizer pages and clears it on all others. */
export const acting = shallowRef<Membership | null>(null);
/** Whether the membership in use has ended, so that the current page must close. */
export const hasLostAccess = shallowRef(false);
/** The ID of the organization that organizer pages show: the team's, or else the user's own. */
export const organizerId = computed(() => acting.value?.organizationId ?? userId.value);

/** Returns whether the user has a permission. An account that acts as itself has all of them. */
export function can(permission: Permission, membership = acting.value): boolean {
  return membership?.permissions.includes(permission) ?? true;
}

/** Returns whether the user has a permission and is not limited to some events. */
export function canForAllEvents(permission: Permission, membership = acting.value): boolean {
  return can(permission, membership) && !membership?.eventIds;
}

/** Returns whether the user has a permission for one event. */
export function canForEvent(permission: Permission, eventId: string, membership = acting.value) {
  return can(permission, membership) && (membership?.eventIds?.includes(eventId) ?? true);
}
