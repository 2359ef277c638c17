/** A visitor's first purchase, with registration or sign-in inside the checkout. */
import { expect, test, type Page } from "@playwright/test";
import { PASSWORD } from "./kit/accounts";
import { visit } from "./kit/pages";
import { violations } from "./kit/axe";

// The viewport fits the whole page, because axe reports any control that the tab bar half covers.
test.use({ viewport: { width: 390, height: 2_000 }, serviceWorkers: "block" });
test.setTimeout(90_000);

const quantity = (page: Page) => page.locator("[inputmode=numeric]").first();

async function submit(page: Page): Promise<void> {
  // Most demo events have a minimum age.
  const age = page.getByRole("checkbox", { name: /at least \d+/ });
  if (await age.count()) await age.check();
  await page.getByRole("button", { name: /Continue to payment|Get free tickets/ }).click();
}

async function chooseTwoTickets(page: Page): Promise<void> {
  await visit(page, "visitor", "EVENT/tickets");
  await quantity(page).fill("2");
  await quantity(page).blur();
}

async function register(page: Page, email: string): Promise<void> {
  await page.getByRole("button", { name: "New account" }).click();
  await page.getByLabel("Full name").fill("Nora Bellini");
  await page.getByLabel("Email", { exact: true }).fill(email);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await submit(page);
}

test("the selection survives a reload, registration, a cancelled payment and sign-in", async ({
  page,
}) => {
  const email = `${crypto.randomUUID()}@example.com`;
  await chooseTwoTickets(page);
  await page.reload();
  await register(page, email);
  await page.getByRole("link", { name: /cancel|back/i }).click();
  await expect(quantity(page)).toHaveValue("2");

  await page.getByRole("button", { name: "Switch account" }).click();
  await register(page, email);
  await expect(page.getByText("An account with this email already exists.")).toBeVisible();
  expect(await violations(page)).toEqual([]);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await submit(page);
  await page.getByRole("button", { name: /^Pay \D?\d/ }).click();
  await expect(page.getByRole("heading", { name: "You're going!" })).toBeVisible({
    timeout: 30_000,
  });
  await expect(page.getByRole("img", { name: /QR code/ })).toHaveCount(2);
  expect(await violations(page)).toEqual([]);
  const download = page.waitForEvent("download");
  await page.getByRole("button", { name: "Download PDF" }).click();
  expect((await download).suggestedFilename()).toBe("EvenToNight-tickets.pdf");
});

test("the checkout continues by itself once the email address is verified", async ({ page }) => {
  // The demo does not require verification, so the test supplies the rejection and the new token.
  await page.route("**/checkout-sessions", (route) =>
    route.fulfill({ status: 403, json: { code: "email-not-verified" } }),
  );
  await chooseTwoTickets(page);
  await register(page, `${crypto.randomUUID()}@example.com`);
  await expect(page.getByRole("alert").getByText(/^Verify your email/)).toBeVisible();

  const retry = page.waitForRequest("**/checkout-sessions");
  await page.route(
    "**/api/users/session",
    async (route) => {
      const accessToken = `header.${btoa(JSON.stringify({ email_verified: true }))}.signature`;
      await route.fulfill({ json: { ...(await (await route.fetch()).json()), accessToken } });
    },
    { times: 1 },
  );
  expect((await retry).postDataJSON().items).toHaveLength(2);
});

test("a free order ends on the confirmation page without a payment", async ({ page }) => {
  const response = await page.request.get("/api/events/search?other=upcoming&price=0,0");
  const events: { eventId: string; priceFrom?: { amount: number } }[] = (await response.json())
    .items;
  const event = events.find(({ priceFrom }) => priceFrom?.amount === 0);
  await page.goto(`/en/events/${event?.eventId}/tickets`);
  const freeOffer = page
    .getByRole("listitem")
    .filter({ has: page.getByText("Free", { exact: true }) });
  await freeOffer.getByRole("textbox").first().fill("1");
  await register(page, `${crypto.randomUUID()}@example.com`);
  await expect(page.getByRole("img", { name: /QR code/ })).toBeVisible({ timeout: 30_000 });
});
