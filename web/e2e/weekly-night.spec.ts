/** A new organizer starts a weekly night with a promoter, and emails a guest about next week. */
import { expect, test, type Page } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { signInAsAdministrator } from "./kit/administrator";
import { violations } from "./kit/axe";
import { mailedLink, verifyEmail } from "./kit/mail";
import { onboard } from "./kit/payouts";

test.describe.configure({ mode: "serial", timeout: 180_000 });

const DAY_MS = 86_400_000;
const runId = `w${Date.now().toString(36)}`;
const title = `Weekly ${runId}`;
const subject = "Same time next week";
const email = `guest-${runId}@example.com`;
let organizer: Page;
let guest: Page;
let promoterLink = "";
let firstNightUrl = "";

const field = (label: string) => organizer.getByLabel(label, { exact: true });
const button = (name: string) => organizer.getByRole("button", { name, exact: true });
const link = (name: string) => organizer.getByRole("link", { name, exact: true });
const dialog = () => organizer.getByRole("dialog");

/** Opens a link as the guest, and fills in the checkout. Returns the URL of the event's page. */
async function startPurchase(url: string): Promise<string> {
  await guest.goto(url);
  await expect(guest.getByRole("heading", { name: title, level: 1 })).toBeVisible();
  await expect(guest).toHaveURL(/\/events\/weekly-/);
  const eventUrl = new URL(guest.url()).pathname;
  await guest.getByRole("link", { name: "Get tickets" }).first().click();
  await guest.getByLabel("Full name").fill("Nora Bellini");
  await guest.getByLabel("Email", { exact: true }).fill(email);
  return eventUrl;
}

async function pay(): Promise<void> {
  await guest.getByRole("button", { name: /^Pay 15/ }).click();
  await expect(guest.getByRole("heading", { name: "You're going!" })).toBeVisible({
    timeout: 30_000,
  });
}

test.beforeAll(async ({ browser }) => {
  test.setTimeout(120_000);
  organizer = await signUp(browser, "Organization", runId);
  await verifyEmail(organizer, `organization-${runId}@example.com`);
  await onboard(organizer);
  guest = await (await browser.newContext()).newPage();
});

test("the organizer starts a weekly series with a standing promoter", async () => {
  await organizer.goto("/en/events/new");
  await field("Title").fill(title);
  const buffer = await organizer.screenshot();
  await field("Flyer").setInputFiles({ name: "flyer.png", mimeType: "image/png", buffer });
  await field("Date").fill(new Date(Date.now() + 3 * DAY_MS).toISOString().slice(0, 10));
  await field("Start time").fill("23:00");
  await field("Venue name").fill("Teatro Brina");
  await button("Add ticket type").click();
  await field("Price (EUR)").fill("15");
  await expect(organizer.locator("#event-poster img")).toBeVisible();
  await button("Repeat weekly or monthly").click();
  await dialog().getByLabel("Publish each date").selectOption("2");
  await button("Start series").click();

  const nights = organizer.getByRole("region", { name: "Upcoming dates" });
  await expect(nights).toBeVisible();
  await expect(async () => {
    await organizer.reload();
    await expect(nights.getByText("Published", { exact: true })).toHaveCount(2, { timeout: 3_000 });
  }).toPass({ timeout: 60_000 });

  await link("Promoters for every date").click();
  await button("Add promoter").click();
  await dialog().getByLabel("Name", { exact: true }).fill("Night Owl");
  await dialog().getByRole("button", { name: "Add promoter" }).click();
  promoterLink = await dialog().getByLabel("Link for buyers").inputValue();
});

test("a guest buys through the promoter's link, and opts in", async () => {
  const firstTab = await guest.context().newPage();
  await firstTab.goto(promoterLink);
  await expect(firstTab).toHaveURL(/\/events\/weekly-/);
  await expect(firstTab.getByRole("link", { name: "Get tickets" }).first()).toBeVisible();
  // The guest continues in another tab, whose URL has no `ref`.
  firstNightUrl = await startPurchase(new URL(firstTab.url()).pathname);
  await expect(guest).toHaveURL(/ref=/);
  await firstTab.close();
  const consent = guest.getByRole("checkbox", { name: new RegExp(runId) });
  await expect(consent).not.toBeChecked();
  await guest.getByRole("button", { name: "Continue to payment" }).click();
  await expect(guest.getByRole("button", { name: /^Pay 15/ })).toBeVisible();
  const paymentUrl = guest.url();
  await guest.goBack();
  // The choice reaches the unpaid order without a click on the page's own button.
  const update = guest.waitForResponse((response) => response.url().endsWith("/checkout-sessions"));
  await consent.check();
  await update;
  await guest.goto(paymentUrl);
  await pay();
});

test("the organizer gets verified, and emails the guest about next week", async ({ page }) => {
  await organizer.goto("/en/organizer/audience/campaigns");
  await link("Request verification").click();
  await button("Request verification").click();
  await expect(organizer.getByText("The result will appear here.")).toBeVisible();
  await signInAsAdministrator(page);
  await page.goto("/en/admin/verifications");
  const request = page.getByRole("listitem").filter({ hasText: runId });
  await request.getByRole("button", { name: "Approve" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Approve" }).click();
  await expect(request).toHaveCount(0);

  await organizer.goto("/en/organizer/audience/campaigns");
  await link("New campaign").click();
  await field("Subject").fill(subject);
  await organizer.locator("textarea[name=text]").fill("Thanks for coming. We do it again.");
  await organizer.getByRole("checkbox", { name: title }).nth(1).check();
  await button("Save and preview").click();
  await button("Send").click();
  await expect(dialog()).toContainText("1 subscriber matches");
  await dialog().getByRole("button", { name: "Send", exact: true }).click();
  await expect(dialog()).toBeHidden();
});

test("the guest's next order shows the campaign as its source", async () => {
  const nextNightUrl = await startPurchase(await mailedLink(guest, email, /source=campaign/));
  expect(nextNightUrl).not.toBe(firstNightUrl);
  await guest.getByRole("button", { name: "Continue to payment" }).click();
  await pay();

  await organizer.goto("/en/organizer/orders");
  await organizer.locator("main a[href*='/organizer/orders/']").first().click();
  await expect(organizer.getByText(`Campaign · ${subject}`)).toBeVisible();

  await organizer.goto("/en/organizer");
  const rows = organizer.getByRole("region", { name: "Sales by source" }).locator("tbody tr");
  await expect(rows).toHaveText([
    /Campaign\s*1\s+50%.*15/,
    new RegExp(`${subject}\\s*1.*15`),
    /Promoter\s*1\s+50%.*15/,
  ]);
  expect(await violations(organizer)).toEqual([]);
});
