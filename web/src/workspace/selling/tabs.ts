/** The tabs of the selling tools, and the permission that each one needs. */
import { acting, can, type Permission } from "@/teams/acting";

const TABS = [
  ["codes", "edit-events"],
  ["tables", "edit-events"],
  ["promoters", "read-sales"],
  ["add-ons", "read-sales"],
  ["waiting-list", "read-orders"],
  ["questions", "edit-events"],
  ["settings", "edit-events"],
] as const satisfies [string, Permission][];

export function allowedTabs(membership = acting.value) {
  return TABS.filter(([, permission]) => can(permission, membership)).map(([name]) => name);
}
