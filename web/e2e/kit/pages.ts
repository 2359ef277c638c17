/** The pages that every check of the whole app goes through, and how one is opened. */
import { expect, type Locator, type Page } from "@playwright/test";
import { signIn, type Role } from "./people";

const OPEN = [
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
    ...OPEN,
    "about",
    "privacy",
    "terms",
    "sign-in",
    "sign-up",
    "forgotten-password",
    "none",
  ],
  member: [
    ...OPEN,
    "EVENT/tickets",
    "tickets",
    "orders",
    "chat",
    "notifications",
    "settings",
    "welcome",
    "forbidden",
  ],
  organization: [
    ...OPEN,
    "events/new",
    "insights",
    "invitations",
    "chat",
    "notifications",
    "settings",
    "MINE/edit",
    "MINE/sales",
  ],
  platform: ["platform/tonight"],
};

/** Returns the address of a page that is about something of the demo. */
export async function resolved(page: Page, path: string, userId: string): Promise<string> {
  const search = async (query: string) => {
    const response = await page.request.get(`/api/events/search?${query}`);
    return (await response.json()).items[0];
  };
  const sold = await search("other=upcoming&price=1,Infinity");
  const mine = path.includes("MINE") ? await search(`organizationId=${userId}`) : undefined;
  return path
    .replace("EVENT", `events/${sold.eventId}`)
    .replace("ORGANIZER", `users/${sold.creatorId}`)
    .replace("MINE", `events/${mine?.eventId}`);
}

/** Waits until a page has everything that it asked for. */
export async function settled(page: Page): Promise<void> {
  await expect(page.locator("h1")).toBeVisible();
  await expect(page.locator("[aria-busy=true]")).toHaveCount(0);
}

/** Opens one of `PAGES` as somebody of the demo. */
export async function visit(page: Page, role: Role, path: string): Promise<void> {
  const userId = await signIn(page, role);
  await page.goto(`/en/${await resolved(page, path, userId)}`);
  await settled(page);
}

/** Follows a link by keyboard, and finds it on the way back with its focus, where it was. */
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
