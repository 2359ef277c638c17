/** What is open twice: a page that is old undoes nothing, and signing out leaves no other open. */
import { expect, test, type Page } from "@playwright/test";
import { sideways } from "./kit/layout";
import { settled } from "./kit/pages";
import { newcomer, PASSWORD } from "./kit/people";

const mark = Date.now().toString(36);
const LONG = "Donaudampfschifffahrt".repeat(4);

test.describe.configure({ mode: "serial" });

let one: Page;
let other: Page;
let eventPath = "";

async function save(page: Page, label: string, text: string): Promise<void> {
  const saved = page.waitForResponse((answer) => answer.request().method() === "PUT");
  await page.getByLabel(label, { exact: true }).fill(text);
  await saved;
  await expect(page.getByText("Saved", { exact: true })).toBeVisible();
}

test.beforeAll(async ({ browser }) => {
  one = await newcomer(browser, "Organization", `tabs-${mark}`);
  await one.getByRole("link", { name: "Begin a draft" }).click();
  await one.getByLabel("Title").fill("Twice");
  await expect(one).toHaveURL(/draft=/);
  eventPath = `/en/events/${new URL(one.url()).searchParams.get("draft")}`;
  other = await one.context().newPage();
  await other.goto(one.url());
  await settled(other);
});

test("two tabs that write one draft keep each other's fields", async () => {
  await save(one, "Name of the place", LONG);
  await save(other, "Title", LONG);
  await expect(other.getByLabel("Name of the place")).toHaveValue(LONG);
  await save(one, "City", "Berlin");
  await expect(one.getByLabel("Title")).toHaveValue(LONG);
});

test("an old window does not show again what another has hidden", async () => {
  const pages = await Promise.all([one.context().newPage(), one.context().newPage()]);
  for (const page of pages) await page.goto("/en/settings").then(() => settled(page));
  for (const [index, page] of pages.entries()) {
    const saved = page.waitForResponse(
      (answer) => answer.request().method() === "PUT" && answer.url().endsWith("/privacy"),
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

test("an old window does not switch on again what another has muted", async () => {
  const pages = await Promise.all([one.context().newPage(), one.context().newPage()]);
  const box = (page: Page, row: number) =>
    page.getByRole("row").nth(row).getByRole("checkbox").first();
  for (const page of pages) {
    await page.goto("/en/notifications");
    await page.getByRole("button", { name: "What reaches you" }).click();
    await expect(box(page, 2)).toBeChecked();
  }
  for (const [index, page] of pages.entries()) {
    const saved = page.waitForResponse(
      (answer) => answer.request().method() === "PUT" && answer.url().endsWith("/preferences"),
    );
    await box(page, 2 + index).uncheck();
    expect((await (await saved).json()).muted).toHaveLength(index + 1);
  }
  for (const page of pages) await page.close();
});

test("an earlier place fills in its address, but not for a name that only begins like it", async () => {
  const page = await one.context().newPage();
  await page.goto("/en/explore");
  await page.getByRole("link", { name: "New event" }).click();
  await expect(page.locator("#known-places option")).toHaveCount(1);
  const [name, city] = [
    page.getByLabel("Name of the place"),
    page.getByLabel("City", { exact: true }),
  ];
  await name.pressSequentially(`${LONG}2`);
  await name.press("Tab");
  await expect(city).toHaveValue("");
  await name.fill(LONG);
  await name.press("Tab");
  await expect(city).toHaveValue("Berlin");
  await page.close();
});

test("a new quantity brings back no price that another tab has raised", async () => {
  const made = one.waitForResponse(
    (answer) => answer.request().method() === "POST" && answer.url().endsWith("/ticket-types"),
  );
  await one.getByRole("button", { name: "Add a ticket" }).click();
  await one.getByLabel("Price in EUR").fill("15");
  await made;
  await expect(one.getByText("Saved", { exact: true })).toBeVisible();
  await other.reload();
  await settled(other);
  await save(one, "Price in EUR", "25");
  await save(other, "How many", "200");
  await expect(other.getByLabel("Price in EUR")).toHaveValue(/^25/);
  await expect(other.getByLabel("How many")).toBeFocused();
});

test("a draft that was published in another tab is not deleted", async () => {
  const poster = { name: "poster.png", mimeType: "image/png", buffer: await one.screenshot() };
  await one.getByLabel("Poster", { exact: true }).setInputFiles(poster);
  await one.getByRole("button", { name: "Use this part" }).click();
  await expect(one.getByRole("dialog")).toBeHidden();
  await one.getByLabel("Date", { exact: true }).fill("2099-06-01");
  await one.getByLabel("Begins at").fill("22:00");
  await one.getByRole("button", { name: "Publish" }).click();
  await expect(one).toHaveURL(eventPath);
  await other.getByRole("button", { name: "Delete draft" }).click();
  await other.getByRole("dialog").getByRole("button", { name: "Delete draft" }).click();
  await expect(other.getByText(/^Nothing was done/).first()).toBeVisible();
  const event = await one.request.get(eventPath.replace("/en", "/api"));
  expect((await event.json()).status).toBe("PUBLISHED");
});

test("two tabs that write one profile keep each other's fields", async () => {
  for (const page of [one, other]) await page.goto("/en/settings").then(() => settled(page));
  for (const [page, name] of [
    [one, "bio"],
    [other, "name"],
  ] as const) {
    await page.locator(`#profile [name=${name}]`).fill(`Another ${name}`);
    const saved = page.waitForResponse(
      (answer) => answer.request().method() === "PUT" && !answer.url().endsWith("/session"),
    );
    await page.locator("#profile [name=name]").press("Enter");
    await saved;
  }
  await other.reload();
  await expect(other.locator("#profile [name=bio]")).toHaveValue("Another bio");
  await expect(other.locator("#profile [name=name]")).toHaveValue("Another name");
});

test("one long word makes no page wider than a phone", async () => {
  await one.setViewportSize({ width: 320, height: 640 });
  for (const path of [eventPath, `${eventPath}/edit`, `${eventPath}/sales`, "/en/insights"]) {
    await one.goto(path);
    await settled(one);
    expect(await one.evaluate(sideways), path).toBe(0);
  }
});

test("Keycloak's page leads back to the app, and is signed out with it", async () => {
  await other.goto("/en/settings");
  await other.getByRole("link", { name: /account page/i }).click();
  await other.locator("#username").fill(`organization-tabs-${mark}`);
  await other.locator("#password").fill(PASSWORD);
  await other.keyboard.press("Enter");
  const logo = other.getByRole("banner").getByRole("link");
  await expect(logo).toBeVisible();
  await expect(other).toHaveTitle("EvenToNight");
  const accountPage = other.url();
  await logo.click();
  await other.getByRole("button", { name: "Your account" }).click();
  await other.getByRole("button", { name: "Sign out" }).click();
  await expect(other.getByRole("link", { name: "Sign in" }).first()).toBeVisible();
  await other.goto(accountPage);
  await expect(other.locator("#password")).toBeVisible();
});

test("a draft leaves the screen when its owner signs out", async ({ browser }) => {
  const page = await newcomer(browser, "Organization", `draft-${mark}`);
  await page.getByRole("link", { name: "Begin a draft" }).click();
  await page.getByLabel("Title").fill("Secret line-up");
  await expect(page).toHaveURL(/draft=/);
  const preview = await page.context().newPage();
  await preview.goto(`/en/events/${new URL(page.url()).searchParams.get("draft")}`);
  await expect(preview.getByRole("heading", { name: "Secret line-up" })).toBeVisible();
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await expect(preview.getByRole("heading", { name: "Secret line-up" })).toBeHidden();
});
