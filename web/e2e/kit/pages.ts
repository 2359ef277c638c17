/** The list of pages covered by app-wide checks, and navigation helpers. */
import { expect, type Locator, type Page } from "@playwright/test";
import { signIn, type Role } from "./accounts";
import { api } from "./api";

const PUBLIC_PAGES = [
  "",
  "explore",
  "explore?view=map",
  "explore?of=people",
  "explore?query=xyzzy",
  "EVENT",
  "ORGANIZER",
  "help",
  "style",
];

export const PAGES: Record<Role, string[]> = {
  visitor: [
    ...PUBLIC_PAGES,
    "EVENT/tickets",
    "tickets",
    "about",
    "privacy",
    "terms",
    "imprint",
    "sign-in",
    "sign-up",
    "sign-up?role=organization",
    "forgotten-password",
    "invitations/accept",
    "promoter",
    "EVENT/queue",
    "guest/orders",
    "guest/orders/order_unknown",
    "transfers",
    "door",
    "none",
  ],
  member: [
    ...PUBLIC_PAGES,
    "EVENT/tickets",
    "tickets",
    "orders",
    "artists",
    "chat",
    "notifications",
    "settings",
    "settings/preferences",
    "settings/notifications",
    "settings/privacy",
    "settings/security",
    "settings/data",
    "teams",
    "moderation",
    "welcome",
    "forbidden",
    "download-failed",
  ],
  organization: [
    ...PUBLIC_PAGES,
    "events/new",
    "organizer",
    "organizer/events",
    "organizer/events?tab=invitations",
    "organizer/events?tab=series",
    "organizer/orders",
    "organizer/orders/DISPUTED",
    "organizer/disputes",
    "organizer/disputes/DISPUTED",
    "organizer/selling",
    "organizer/selling?tab=promoters",
    "organizer/selling?tab=settings",
    "organizer/selling?for=all",
    "organizer/selling?for=all&tab=promoters",
    "organizer/attendees",
    "organizer/door",
    "organizer/messages",
    "organizer/payouts",
    "organizer/audience",
    "organizer/reviews",
    "organizer/audience/campaigns",
    "organizer/audience/campaigns/new",
    "organizer/team",
    "organizer/audit-log",
    "organizer/integrations/keys",
    "organizer/integrations/webhooks",
    "organizer/settings",
    "organizer/integrations/widget",
    "chat",
    "notifications",
    "settings",
    "MINE/edit",
    "MINE/sales",
    "MINE/report",
    "MINE/share",
  ],
  platform: ["platform/tonight"],
};

/** Replaces the placeholders EVENT, ORGANIZER, MINE and DISPUTED with the demo's paths and IDs. */
export async function resolvePath(page: Page, path: string, userId: string): Promise<string> {
  const search = async (query: string) => {
    const response = await page.request.get(`/api/events/search?${query}`);
    return (await response.json()).items[0];
  };
  const paidEvent = await search("other=upcoming&price=1,Infinity");
  const ownEvent = path.includes("MINE") ? await search(`organizationId=${userId}`) : undefined;
  const disputed = path.includes("DISPUTED")
    ? await api(page, "GET", `ticketing/organizations/${userId}/disputes`)
    : undefined;
  return path
    .replace("DISPUTED", disputed?.items[0].orderId)
    .replace("EVENT", `events/${paidEvent.eventId}`)
    .replace("ORGANIZER", `users/${paidEvent.creatorId}`)
    .replace("MINE", `events/${ownEvent?.eventId}`);
}

/** Removes the API responses embedded in the HTML, so that the app sends requests to be mocked. */
export async function stripEmbeddedResponses(page: Page): Promise<void> {
  await page.route("**/en/**", async (route) => {
    if (route.request().resourceType() !== "document") return route.fallback();
    const response = await route.fetch();
    const body = (await response.text()).replace(/<script [^>]*data-path.*?<\/script>/g, "");
    return route.fulfill({ status: response.status(), contentType: "text/html", body });
  });
}

/** Waits until the app has started and the page has a heading and no loading indicators. */
export async function waitUntilLoaded(page: Page): Promise<void> {
  await expect(page.locator("#prerendered")).toHaveCount(0);
  await expect(page.locator("h1")).toBeVisible();
  await expect(page.locator("[aria-busy=true]")).toHaveCount(0);
}

/** Opens a page as the demo user with the given role. */
export async function visit(page: Page, role: Role, path: string): Promise<void> {
  const userId = await signIn(page, role);
  await page.goto(`/en/${await resolvePath(page, path, userId)}`);
  await waitUntilLoaded(page);
}

/**
 * Follows a link by keyboard, goes back, and asserts that focus and scroll position are restored.
 */
export async function leaveAndReturn(page: Page, link: Locator): Promise<void> {
  await link.focus();
  const top = () => link.evaluate((element) => element.getBoundingClientRect().top);
  const before = await top();
  await link.press("Enter");
  await expect(page.getByRole("heading", { level: 1 })).toBeFocused();
  await page.goBack();
  await expect(link).toBeFocused();
  await expect.poll(async () => Math.abs((await top()) - before)).toBeLessThan(5);
}
