/** The permissions that a team member needs for each organizer page. */
import {
  acting,
  can,
  canForAllEvents,
  canForEvent,
  type Membership,
  type Permission,
} from "@/teams/acting";

/** `all` pages cover the whole organization. `event` pages have an event's ID in their path. */
export const PAGE_ACCESS: Record<string, [Permission, ("all" | "event")?]> = {
  dashboard: ["read-sales", "all"],
  newEvent: ["edit-events", "all"],
  editEvent: ["edit-events", "event"],
  shareEvent: ["read-events", "event"],
  sales: ["read-sales", "event"],
  nightReport: ["read-sales", "event"],
  verify: ["check-in"],
  organizerEvents: ["read-events"],
  organizerSeries: ["read-events", "all"],
  organizerOrders: ["read-orders"],
  organizerOrder: ["read-orders"],
  organizerDisputes: ["read-orders"],
  organizerDispute: ["read-orders"],
  organizerSelling: ["read-sales"],
  organizerPayouts: ["read-finances", "all"],
  statement: ["read-finances", "event"],
  organizerAttendees: ["manage-door"],
  organizerDoor: ["manage-door"],
  organizerMessages: ["contact-attendees"],
  organizerReviews: ["contact-attendees"],
  organizerAudience: ["manage-audience", "all"],
  organizerCampaigns: ["manage-audience", "all"],
  newCampaign: ["manage-audience", "all"],
  organizerCampaign: ["manage-audience", "all"],
  organizerApiKeys: ["manage-integrations", "all"],
  organizerWebhooks: ["manage-integrations", "all"],
  organizerWidget: ["manage-integrations", "all"],
  organizerTeam: ["manage-team"],
  organizerAuditLog: ["manage-team"],
  organizerSettings: ["edit-events", "all"],
};

/** Returns whether the user may open the organizer page with this route name and `id` parameter. */
export function mayOpen(name: string, id = "", membership: Membership | null = acting.value) {
  if (!membership) return true;
  const [permission, scope] = PAGE_ACCESS[name] ?? [];
  if (!permission) return false;
  if (scope === "all") return canForAllEvents(permission, membership);
  return scope === "event" ? canForEvent(permission, id, membership) : can(permission, membership);
}
