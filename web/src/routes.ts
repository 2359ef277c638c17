/** The route table. Paths are relative to the language prefix. */
import type { RouteRecordRaw } from "vue-router";
import { restoreSession } from "@/users/session";

declare module "vue-router" {
  interface RouteMeta {
    /** The access that the page requires. Pages without it are public. */
    for?: "account" | "organization" | "administrator";
    /** Whether the page fills the viewport and has no footer. */
    full?: boolean;
    /** Whether the page has neither the header nor the tab bar. */
    bare?: boolean;
    /** Whether app updates must neither show a notice on this page nor reload it. */
    uninterrupted?: boolean;
  }
}

const forAccount = { for: "account" } as const;
const forOrganization = { for: "organization" } as const;
const forAdministrator = { for: "administrator" } as const;

export const pages: RouteRecordRaw[] = [
  { path: "", name: "home", component: () => import("@/events/home/HomePage.vue") },
  { path: "explore", name: "explore", component: () => import("@/events/explore/ExplorePage.vue") },
  {
    path: "events/new",
    name: "newEvent",
    component: () => import("@/events/editor/EditorPage.vue"),
    meta: forOrganization,
  },
  { path: "events/:id", name: "event", component: () => import("@/events/details/EventPage.vue") },
  {
    path: "events/:id/edit",
    name: "editEvent",
    component: () => import("@/events/editor/EditorPage.vue"),
    meta: forOrganization,
  },
  {
    path: "events/:id/tickets",
    name: "checkout",
    component: () => import("@/ticketing/buying/CheckoutPage.vue"),
    meta: { uninterrupted: true },
  },
  {
    path: "events/:id/queue",
    name: "checkoutQueue",
    component: () => import("@/ticketing/buying/QueuePage.vue"),
    meta: { uninterrupted: true },
  },
  { path: "series/:id", name: "series", component: () => import("@/events/series/SeriesPage.vue") },
  {
    path: "series/:id/dates",
    name: "seriesDates",
    component: () => import("@/events/series/SeriesPage.vue"),
  },
  {
    path: "organizer/series/:id",
    name: "organizerSeries",
    component: () => import("@/workspace/series/OrganizerSeriesPage.vue"),
    meta: forOrganization,
  },
  {
    path: "orders/:id/confirmation",
    name: "confirmation",
    component: () => import("@/ticketing/orders/ConfirmationPage.vue"),
    meta: { ...forAccount, uninterrupted: true },
  },
  {
    path: "guest/orders",
    name: "guestOrders",
    component: () => import("@/ticketing/guest-checkout/FindOrdersPage.vue"),
  },
  {
    path: "guest/orders/:id",
    name: "guestOrder",
    component: () => import("@/ticketing/guest-checkout/GuestOrderPage.vue"),
    meta: { uninterrupted: true },
  },
  {
    path: "events/:id/share",
    name: "shareEvent",
    component: () => import("@/workspace/selling/SharePage.vue"),
    meta: forOrganization,
  },
  {
    path: "events/:id/sales",
    name: "sales",
    component: () => import("@/ticketing/sales/SalesPage.vue"),
    meta: forOrganization,
  },
  {
    path: "events/:id/report",
    name: "nightReport",
    component: () => import("@/workspace/night-report/NightReportPage.vue"),
    meta: forOrganization,
  },
  {
    path: "tickets",
    name: "tickets",
    component: () => import("@/ticketing/tickets/TicketsPage.vue"),
    beforeEnter: () => restoreSession(),
  },
  {
    path: "transfers",
    name: "transfer",
    component: () => import("@/ticketing/transfers/TransferPage.vue"),
  },
  {
    path: "verify/:id",
    name: "verify",
    component: () => import("@/ticketing/check-in/CheckInPage.vue"),
    meta: { for: "organization", uninterrupted: true },
  },
  {
    path: "door",
    name: "scanner",
    component: () => import("@/ticketing/scanner/ScannerPage.vue"),
    meta: { full: true, bare: true, uninterrupted: true },
  },
  {
    path: "artists",
    name: "followedArtists",
    component: () => import("@/events/artists/FollowedArtistsPage.vue"),
    meta: forAccount,
  },
  {
    path: "artists/:id",
    name: "artist",
    component: () => import("@/events/artists/ArtistPage.vue"),
  },
  { path: "users/:id", name: "user", component: () => import("@/users/profile/ProfilePage.vue") },
  {
    path: "orders",
    name: "orders",
    component: () => import("@/ticketing/orders/OrdersPage.vue"),
    meta: forAccount,
  },
  {
    path: "orders/:id",
    name: "order",
    component: () => import("@/ticketing/orders/OrderPage.vue"),
    meta: forAccount,
  },
  {
    path: "organizer",
    name: "dashboard",
    component: () => import("@/workspace/dashboard/DashboardPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/events",
    name: "organizerEvents",
    component: () => import("@/workspace/events/EventsPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/orders",
    name: "organizerOrders",
    component: () => import("@/workspace/orders/OrganizerOrdersPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/orders/:id",
    name: "organizerOrder",
    component: () => import("@/workspace/orders/OrganizerOrderPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/audience",
    name: "organizerAudience",
    component: () => import("@/workspace/audience/AudiencePage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/disputes",
    name: "organizerDisputes",
    component: () => import("@/workspace/disputes/DisputesPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/disputes/:id",
    name: "organizerDispute",
    component: () => import("@/workspace/disputes/DisputePage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/payouts",
    name: "organizerPayouts",
    component: () => import("@/workspace/payouts/PayoutsPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/payouts/:id",
    name: "statement",
    component: () => import("@/workspace/payouts/StatementPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/selling",
    name: "organizerSelling",
    component: () => import("@/workspace/selling/SellingPage.vue"),
    meta: forOrganization,
  },
  {
    path: "promoter",
    name: "promoter",
    component: () => import("@/workspace/selling/promoters/PromoterPage.vue"),
  },
  {
    path: "organizer/attendees",
    name: "organizerAttendees",
    component: () => import("@/workspace/attendees/AttendeesPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/door",
    name: "organizerDoor",
    component: () => import("@/workspace/door/DoorPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/messages",
    name: "organizerMessages",
    component: () => import("@/workspace/messages/MessagesPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/reviews",
    name: "organizerReviews",
    component: () => import("@/workspace/reviews/ReviewsPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/audience/campaigns",
    name: "organizerCampaigns",
    component: () => import("@/workspace/campaigns/CampaignsPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/audience/campaigns/new",
    name: "newCampaign",
    component: () => import("@/workspace/campaigns/NewCampaignPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/audience/campaigns/:id",
    name: "organizerCampaign",
    component: () => import("@/workspace/campaigns/CampaignPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/integrations/keys",
    name: "organizerApiKeys",
    component: () => import("@/workspace/integrations/keys/ApiKeysPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/integrations/webhooks",
    name: "organizerWebhooks",
    component: () => import("@/workspace/integrations/webhooks/WebhooksPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/integrations/widget",
    name: "organizerWidget",
    component: () => import("@/workspace/integrations/widget/WidgetPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/team",
    name: "organizerTeam",
    component: () => import("@/workspace/team/TeamPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/audit-log",
    name: "organizerAuditLog",
    component: () => import("@/workspace/team/TeamAuditPage.vue"),
    meta: forOrganization,
  },
  {
    path: "organizer/settings",
    name: "organizerSettings",
    component: () => import("@/workspace/OrganizerSettingsPage.vue"),
    meta: forOrganization,
  },
  {
    path: "teams",
    name: "teams",
    component: () => import("@/teams/TeamsPage.vue"),
    meta: forAccount,
  },
  {
    path: "invitations/accept",
    name: "teamInvitation",
    component: () => import("@/teams/InvitationPage.vue"),
  },
  {
    path: "chat/:id?",
    name: "chat",
    component: () => import("@/chat/ChatPage.vue"),
    meta: { for: "account", full: true },
  },
  {
    path: "notifications",
    name: "notifications",
    component: () => import("@/notifications/NotificationsPage.vue"),
    meta: forAccount,
  },
  {
    path: "settings/:id?",
    name: "settings",
    component: () => import("@/users/settings/SettingsPage.vue"),
    meta: forAccount,
  },
  {
    path: "moderation",
    name: "moderation",
    component: () => import("@/moderation/ModerationPage.vue"),
    meta: forAccount,
  },
  {
    path: "moderation/decisions/:id",
    name: "decision",
    component: () => import("@/moderation/decisions/DecisionPage.vue"),
    meta: forAccount,
  },
  {
    path: "reports/:id",
    name: "report",
    component: () => import("@/moderation/reports/ReportPage.vue"),
  },
  {
    path: "email-change/:id",
    name: "emailChange",
    component: () => import("@/users/security/EmailChangePage.vue"),
  },
  {
    path: "security-notices/:id",
    name: "securityNotice",
    component: () => import("@/users/security/NoticePage.vue"),
  },
  {
    path: "welcome",
    name: "welcome",
    component: () => import("@/users/sign-in/WelcomePage.vue"),
    meta: forAccount,
  },
  { path: "sign-in", name: "signIn", component: () => import("@/users/sign-in/SignInPage.vue") },
  {
    path: "authorization",
    name: "authorization",
    component: () => import("@/users/security/AuthorizationPage.vue"),
    meta: { uninterrupted: true },
  },
  { path: "sign-up", name: "signUp", component: () => import("@/users/sign-in/SignUpPage.vue") },
  {
    path: "forgotten-password",
    name: "forgotten",
    component: () => import("@/users/sign-in/ForgotPasswordPage.vue"),
  },
  {
    path: ":topic(about|help|privacy|terms|imprint)",
    name: "text",
    component: () => import("@/site/TextPage.vue"),
  },
  {
    path: "platform/tonight",
    name: "tonight",
    component: () => import("@/platform/SaleHealthPage.vue"),
    meta: forAccount,
  },
  {
    path: "admin",
    name: "adminCases",
    component: () => import("@/admin/cases/CasesPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/cases/:id",
    name: "adminCase",
    component: () => import("@/admin/cases/CasePage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/search",
    name: "adminSearch",
    component: () => import("@/admin/search/SearchPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/users/:id",
    name: "adminAccess",
    component: () => import("@/admin/support/AccountAccessPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/orders/:id",
    name: "adminOrder",
    component: () => import("@/admin/orders/AdminOrderPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/verifications",
    name: "adminVerifications",
    component: () => import("@/admin/verifications/VerificationsPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/payouts",
    name: "adminPayouts",
    component: () => import("@/admin/payouts/AdminPayoutsPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/senders",
    name: "adminSenders",
    component: () => import("@/admin/senders/PausedSendersPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/health",
    name: "adminHealth",
    component: () => import("@/admin/health/HealthPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/dead-letters/:id",
    name: "adminDeadLetters",
    component: () => import("@/admin/health/DeadLettersPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/audit-log",
    name: "adminAuditLog",
    component: () => import("@/admin/audit/AdminAuditPage.vue"),
    meta: forAdministrator,
  },
  {
    path: "admin/second-factor",
    name: "adminSecondFactor",
    component: () => import("@/admin/SecondFactorPage.vue"),
    meta: forAdministrator,
  },
  { path: "style", name: "style", component: () => import("@/site/StylePage.vue") },
  {
    path: "download-failed",
    name: "downloadFailed",
    component: () => import("@/site/DownloadFailedPage.vue"),
  },
  { path: "forbidden", name: "forbidden", component: () => import("@/site/ForbiddenPage.vue") },
  { path: ":rest(.+)", name: "missing", component: () => import("@/site/NotFoundPage.vue") },
];
