/**
 * Tests multiple tabs: a stale tab must not overwrite newer changes, and sign-out affects all tabs.
 */
import { expect, test, type Page } from "@playwright/test";
import { horizontalOverflow } from "./kit/layout";
import { waitUntilLoaded } from "./kit/pages";
import { signUp } from "./kit/accounts";
import { onboard } from "./kit/payouts";

const runId = Date.now().toString(36);
const LONG_WORD = "Donaudampfschifffahrt".repeat(4);

test.describe.configure({ mode: "serial" });

let firstTab: Page;
let secondTab: Page;
let eventPath = "";

async function save(page: Page, label: string, text: string): Promise<void> {
  const saved = page.waitForResponse((response) => response.request().method() === "PUT");
  await page.getByLabel(label, { exact: true }).fill(text);
  await saved;
  await expect(page.getByText("Saved", { exact: true })).toBeVisible();
}

test.beforeAll(async ({ browser }) => {
  firstTab = await signUp(browser, "Organization", `tabs-${runId}`);
  await onboard(firstTab);
  await firstTab.getByRole("link", { name: "Create your first event" }).click();
  await firstTab.getByLabel("Title").fill("Twice");
  await expect(firstTab).toHaveURL(/draft=/);
  eventPath = `/en/events/${new URL(firstTab.url()).searchParams.get("draft")}`;
  secondTab = await firstTab.context().newPage();
  await secondTab.goto(firstTab.url());
  await waitUntilLoaded(secondTab);
});

test("edits to one draft from two tabs are merged", async () => {
  await save(firstTab, "Venue name", LONG_WORD);
  await save(secondTab, "Title", LONG_WORD);
  await expect(secondTab.getByLabel("Venue name")).toHaveValue(LONG_WORD);
  await save(firstTab, "City", "Berlin");
  await expect(firstTab.getByLabel("Title")).toHaveValue(LONG_WORD);
});

test("a stale tab does not revert a privacy setting changed in another tab", async () => {
  const pages = await Promise.all([firstTab.context().newPage(), firstTab.context().newPage()]);
  for (const page of pages)
    await page.goto("/en/settings/privacy").then(() => waitUntilLoaded(page));
  for (const [index, page] of pages.entries()) {
    const saved = page.waitForResponse(
      (response) => response.request().method() === "PUT" && response.url().endsWith("/privacy"),
    );
    await page.locator("#privacy").getByRole("checkbox").nth(index).check();
    await saved;
  }
  await pages[0].reload();
  await expect(pages[0].locator("#privacy").getByRole("checkbox", { checked: true })).toHaveCount(
    2,
  );
  for (const page of pages) await page.close();
});

test("a stale tab does not unmute notifications muted in another tab", async () => {
  const pages = await Promise.all([firstTab.context().newPage(), firstTab.context().newPage()]);
  const checkbox = (page: Page, row: number) =>
    page.getByRole("row").nth(row).getByRole("checkbox").first();
  for (const page of pages) {
    await page.goto("/en/notifications");
    await page.getByRole("link", { name: "Notification settings" }).click();
    await expect(checkbox(page, 2)).toBeChecked();
  }
  for (const [index, page] of pages.entries()) {
    const saved = page.waitForResponse(
      (response) =>
        response.request().method() === "PUT" && response.url().endsWith("/preferences"),
    );
    await checkbox(page, 2 + index).uncheck();
    expect((await (await saved).json()).muted).toHaveLength(index + 1);
  }
  for (const page of pages) await page.close();
});

test("changing a quantity does not revert a price changed in another tab", async () => {
  const created = firstTab.waitForResponse(
    (response) =>
      response.request().method() === "POST" && response.url().endsWith("/ticket-types"),
  );
  await firstTab.getByRole("button", { name: "Add ticket type" }).click();
  await firstTab.getByLabel("Price (EUR)").fill("15");
  await created;
  await expect(firstTab.getByText("Saved", { exact: true })).toBeVisible();
  await secondTab.reload();
  await waitUntilLoaded(secondTab);
  await save(firstTab, "Price (EUR)", "25");
  await save(secondTab, "Quantity", "200");
  await expect(secondTab.getByLabel("Price (EUR)")).toHaveValue(/^25/);
  await expect(secondTab.getByLabel("Quantity")).toBeFocused();
});

test("a draft that was published in another tab is not deleted", async () => {
  const poster = { name: "poster.png", mimeType: "image/png", buffer: await firstTab.screenshot() };
  await firstTab.getByLabel("Flyer", { exact: true }).setInputFiles(poster);
  await expect(firstTab.locator("#event-poster img")).toBeVisible();
  await firstTab.getByLabel("Date", { exact: true }).fill("2099-06-01");
  await firstTab.getByLabel("Start time").fill("22:00");
  await firstTab.getByRole("button", { name: "Publish", exact: true }).click();
  await expect(firstTab.getByRole("button", { name: "Share" })).toBeVisible();
  await secondTab.getByRole("button", { name: "Delete draft" }).click();
  await secondTab.getByRole("dialog").getByRole("button", { name: "Delete draft" }).click();
  await expect(secondTab.getByText(/has since been published/).first()).toBeVisible();
  const event = await firstTab.request.get(eventPath.replace("/en", "/api"));
  expect((await event.json()).status).toBe("PUBLISHED");
});

test("edits to one profile from two tabs are merged", async () => {
  for (const page of [firstTab, secondTab])
    await page.goto("/en/settings").then(() => waitUntilLoaded(page));
  for (const [page, name] of [
    [firstTab, "bio"],
    [secondTab, "name"],
  ] as const) {
    await page.locator(`#profile [name=${name}]`).fill(`Another ${name}`);
    const saved = page.waitForResponse(
      (response) => response.request().method() === "PUT" && !response.url().endsWith("/session"),
    );
    await page.locator("#profile [name=name]").press("Enter");
    await saved;
  }
  await secondTab.reload();
  await expect(secondTab.locator("#profile [name=bio]")).toHaveValue("Another bio");
  await expect(secondTab.locator("#profile [name=name]")).toHaveValue("Another name");
});

test("a long word causes no horizontal scrolling on a phone", async () => {
  await firstTab.setViewportSize({ width: 320, height: 640 });
  for (const path of [eventPath, `${eventPath}/edit`, `${eventPath}/sales`, "/en/organizer"]) {
    await firstTab.goto(path);
    await waitUntilLoaded(firstTab);
    expect(await firstTab.evaluate(horizontalOverflow), path).toBe(0);
  }
});

test("the header stays on one row on a phone with many notifications", async () => {
  await firstTab.setViewportSize({ width: 320, height: 640 });
  const header = firstTab.getByRole("banner");
  const bell = header.getByRole("link", { name: "Notifications" });
  await bell.evaluate((link) => link.append("99+ 99+"));
  const [outer, inner] = [await header.boundingBox(), await bell.boundingBox()];
  expect(inner?.y).toBeGreaterThanOrEqual(outer?.y ?? Infinity);
  expect(await firstTab.evaluate(horizontalOverflow)).toBe(0);
  await firstTab.reload();
});

test("a draft preview is hidden when its owner signs out", async ({ browser }) => {
  const page = await signUp(browser, "Organization", `draft-${runId}`);
  await page.getByRole("link", { name: "Create your first event" }).click();
  await page.getByLabel("Title").fill("Secret line-up");
  await expect(page).toHaveURL(/draft=/);
  const preview = await page.context().newPage();
  await preview.goto(`/en/events/${new URL(page.url()).searchParams.get("draft")}`);
  await expect(preview.getByRole("heading", { name: "Secret line-up" })).toBeVisible();
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(preview.getByRole("heading", { name: "Secret line-up" })).toBeHidden();
});
