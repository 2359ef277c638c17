/** Tests the app in a browser that denies or lacks every optional feature, as in-app browsers do. */
import { expect, test } from "@playwright/test";
import { PASSWORD } from "./kit/accounts";
import { createSale } from "./kit/events";

const DAY_MS = 86_400_000;

function restrictBrowser(): void {
  const deny = () => {
    throw new DOMException("Access is denied.", "SecurityError");
  };
  for (const name of ["localStorage", "sessionStorage", "indexedDB", "caches"]) {
    Object.defineProperty(window, name, { get: deny });
  }
  Object.defineProperty(navigator, "serviceWorker", { get: deny });
  Object.defineProperty(navigator, "languages", { value: ["en-US@posix"] });
  const missing: [object, string[]][] = [
    [window, ["BroadcastChannel", "Notification", "PushManager", "requestIdleCallback"]],
    [Navigator.prototype, ["clipboard", "share", "wakeLock", "locks", "permissions", "storage"]],
    [HTMLElement.prototype, ["popover", "showPopover", "hidePopover"]],
    [AbortSignal, ["any"]],
    [Crypto.prototype, ["randomUUID"]],
  ];
  for (const [owner, names] of missing) {
    for (const name of names) Reflect.deleteProperty(owner, name);
  }
}

let errors: string[] = [];

test.use({ viewport: { width: 390, height: 664 }, serviceWorkers: "allow" });
test.beforeEach(async ({ page }) => {
  errors = [];
  page.on("pageerror", (error) => errors.push(error.message));
  await page.addInitScript(restrictBrowser);
});
test.afterEach(() => expect(errors).toEqual([]));

test("a guest buys a ticket without storage and with a clock that is days ahead", async ({
  browser,
  page,
}) => {
  test.setTimeout(120_000);
  const runId = `r${Date.now().toString(36)}`;
  const link = await createSale(browser, runId);
  await page.clock.setSystemTime(Date.now() + 3 * DAY_MS);
  await page.goto(link);
  await page.getByRole("link", { name: "Get tickets" }).click();
  await expect(page.getByText(/^Reserved until/)).toBeVisible();
  await page.getByLabel("Full name").fill("Nora Bellini");
  await page.getByLabel("Email", { exact: true }).fill(`guest-${runId}@example.com`);
  await page.getByRole("button", { name: "Continue to payment" }).click();
  await page.getByRole("button", { name: /^Pay 12/ }).click();
  await expect(page.getByRole("img", { name: /QR code/ })).toBeVisible({ timeout: 30_000 });
});

test("a member stays signed in without storage", async ({ page }) => {
  await page.goto("/en/sign-in?next=/en/tickets");
  await page.getByLabel("Username or email").fill("alice95");
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.getByRole("button", { name: "Sign in" }).click();
  await expect(page.getByRole("button", { name: /^Show/ }).first()).toBeVisible();
  await page.reload();
  await expect(page.getByRole("button", { name: /^Show/ }).first()).toBeVisible();
});
