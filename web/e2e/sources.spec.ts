/** A sale keeps its source from the first link to the dashboard, and members find people. */
import { expect, test, type Page } from "@playwright/test";
import { PASSWORD, signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";
import { createEvent } from "./kit/events";
import { onboard } from "./kit/payouts";

test.describe.configure({ mode: "serial", timeout: 120_000 });

const runId = `s${Date.now().toString(36)}`;
let organizer: Page;
let member: Page;
let eventId = "";

const button = (page: Page, name: string | RegExp) => page.getByRole("button", { name });
const ticketsLink = (page: Page) => page.getByRole("link", { name: "Get tickets" }).first();

async function follow(follower: Page, followed: Page): Promise<void> {
  const path = `interactions/users/${(await session(follower)).id}/following`;
  await api(follower, "POST", path, { data: { followedId: (await session(followed)).id } });
}

async function pay(page: Page): Promise<void> {
  await button(page, "Continue to payment").click();
  await button(page, /^Pay 12/).click();
  await expect(page.getByRole("heading", { name: "You're going!" })).toBeVisible({
    timeout: 30_000,
  });
}

test.beforeAll(async ({ browser }) => {
  test.setTimeout(120_000);
  organizer = await signUp(browser, "Organization", runId);
  member = await signUp(browser, "Member", runId);
  await follow(member, organizer);
  await onboard(organizer);
  eventId = await createEvent(organizer);
  const data = { type: "Entry", price: 12, quantity: 50 };
  await api(organizer, "POST", `ticketing/events/${eventId}/ticket-types`, { data });
});

test("a search counts after a reload and a cancelled payment, but not when shared", async ({
  browser,
}) => {
  const guest = await (await browser.newContext()).newPage();
  await guest.goto(`/en/explore?query=${runId}`);
  await guest.locator(`#event-${eventId}`).click();
  await expect(ticketsLink(guest)).toHaveAttribute("href", /source=search/);
  await expect(guest).toHaveURL(/\/events\/[^?]+$/);
  await guest.goBack();
  const cardLink = await guest.locator(`#event-${eventId}`).getAttribute("href");
  await guest.goForward();
  await expect(ticketsLink(guest)).toHaveAttribute("href", /source=search/);
  await guest.reload();

  const friend = await (await browser.newContext()).newPage();
  await friend.goto(cardLink ?? "");
  await expect(ticketsLink(friend)).toHaveAttribute("href", /\/tickets$/);

  await ticketsLink(guest).click();
  await guest.getByLabel("Full name").fill("Nora Bellini");
  await guest.getByLabel("Email", { exact: true }).fill(`guest-${runId}@example.com`);
  await button(guest, "Continue to payment").click();
  await guest.getByRole("link", { name: /cancel|back/i }).click();
  await expect(guest.getByText("Payment cancelled.")).toBeVisible();
  await pay(guest);
  expect(JSON.stringify(await guest.context().storageState())).not.toContain("source=");
});

test("a follower's notification counts after a sign-in", async ({ browser }) => {
  await member.goto("/en/notifications");
  const link = await member.getByRole("link", { name: /Basement Night/ }).getAttribute("href");
  const phone = await (await browser.newContext()).newPage();
  await phone.goto(link ?? "");
  await expect(ticketsLink(phone)).toBeVisible();
  await phone.getByRole("link", { name: "Sign in" }).first().click();
  await phone.getByLabel(/Username/i).fill(`member-${runId}`);
  await phone.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await phone.getByLabel("Password", { exact: true }).press("Enter");
  await ticketsLink(phone).click();
  await pay(phone);
});

test("the dashboard and the event's page show both sources", async () => {
  for (const path of ["organizer", `events/${eventId}/sales`]) {
    await organizer.goto(`/en/${path}`);
    const rows = organizer.getByRole("region", { name: "Sales by source" }).locator("tbody tr");
    await expect(rows).toHaveText([/Follower notification\s*1\s+50%.*12/, /Search\s*1\s+50%.*12/]);
    expect(await violations(organizer)).toEqual([]);
  }
});

test("a friend's friend is suggested until they opt out", async ({ browser }) => {
  const friend = await signUp(browser, "Member", `${runId}a`);
  const stranger = await signUp(browser, "Member", `${runId}b`);
  await follow(member, friend);
  await follow(friend, stranger);
  await member.goto("/en");
  const suggestions = member.getByRole("region", { name: "People to follow" });
  await expect(suggestions.getByRole("link")).toHaveText(
    new RegExp(`member-${runId}b\\s*Followed by member-${runId}a`),
  );

  await stranger.goto("/en/settings/privacy");
  const saved = stranger.waitForResponse(
    (response) => response.url().endsWith("/privacy") && response.request().method() === "PUT",
  );
  await stranger.getByLabel("Don't suggest me to other members").check();
  await saved;
  const loaded = member.waitForResponse("**/suggestions");
  await member.reload();
  expect((await (await loaded).json()).items).toEqual([]);
  await expect(suggestions).toBeHidden();
});
