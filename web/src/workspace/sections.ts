/** The sections of the organizer workspace, in the order of its navigation. */
import type { Icon } from "@/kit/components/AppIcon.vue";
import type { Key } from "@/kit/language";

export type Stage = "before" | "during" | "after";

export interface Section {
  /** The names of the section's routes. The navigation links to the first one. */
  routes: [string, ...string[]];
  icon: Icon;
  label: Key;
  /** The heading under which the section is listed. Sections of one group must be adjacent. */
  group?: Stage | "organization";
  /** Whether the section is hidden on an installation without a payment provider. */
  needsPayments?: boolean;
}

/** The pages of the integrations section. */
export const INTEGRATION_TABS: { route: string; label: Key }[] = [
  { route: "organizerApiKeys", label: "integrations.keys" },
  { route: "organizerWebhooks", label: "integrations.webhooks" },
  { route: "organizerWidget", label: "integrations.widget" },
];

export const SECTIONS: Section[] = [
  { routes: ["dashboard"], icon: "chart", label: "workspace.dashboard" },
  {
    routes: ["organizerEvents", "organizerSeries", "sales", "shareEvent", "nightReport"],
    icon: "calendar",
    label: "workspace.events",
  },
  { routes: ["organizerSelling"], icon: "tag", label: "selling.title", group: "before" },
  {
    routes: ["organizerOrders", "organizerOrder", "organizerDisputes", "organizerDispute"],
    icon: "ticket",
    label: "workspace.orders",
    group: "before",
  },
  { routes: ["organizerMessages"], icon: "chat", label: "workspace.messages", group: "before" },
  {
    routes: ["organizerAudience", "organizerCampaigns", "newCampaign", "organizerCampaign"],
    icon: "heart",
    label: "audience.title",
    group: "before",
  },
  { routes: ["organizerDoor"], icon: "door", label: "door.title", group: "during" },
  { routes: ["organizerAttendees"], icon: "person", label: "workspace.attendees", group: "during" },
  {
    routes: ["organizerPayouts", "statement"],
    icon: "bank",
    label: "payouts.title",
    group: "after",
    needsPayments: true,
  },
  { routes: ["organizerReviews"], icon: "star", label: "interactions.reviewTitle", group: "after" },
  {
    routes: ["organizerTeam", "organizerAuditLog"],
    icon: "people",
    label: "teams.team",
    group: "organization",
  },
  {
    routes: ["organizerApiKeys", ...INTEGRATION_TABS.map(({ route }) => route)],
    icon: "plug",
    label: "integrations.title",
    group: "organization",
  },
  { routes: ["organizerSettings"], icon: "settings", label: "nav.settings", group: "organization" },
];
