/** The widget on a page of another origin, in a browser that blocks third-party cookies. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test, type Locator, type Page } from "@playwright/test";
import config from "../playwright.config";
import { signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";
import { createEvent } from "./kit/events";
import { horizontalOverflow } from "./kit/layout";
import { onboard } from "./kit/payouts";

test.use({
  launchOptions: { ...config.use?.launchOptions, args: ["--test-third-party-cookie-phaseout"] },
});
test.describe.configure({ mode: "serial", timeout: 120_000 });

const RESTYLED = `<style>
  html { font-size: 3px }
  *, *::before, *::after {
    color: white !important; background: white !important; font: italic 4px/0 cursive !important;
    letter-spacing: 2rem !important; text-transform: uppercase !important;
    white-space: nowrap !important; text-indent: -999px !important; direction: rtl !important;
  }
  ticket-widget, ticket-widget::before, div, p, a, ul, li, select, img {
    content: "x"; display: inline !important; width: 900px !important; margin: 99px !important;
    opacity: 0.1 !important;
  }
</style>`;
const DAY_MS = 86_400_000;
const runId = `w${Date.now().toString(36)}`;
let html = "";
const website = createServer((_request, response) => {
  response.setHeader("Content-Type", "text/html");
  response.end(html);
});
let organizer: Page;
let eventId = "";

const widget = (page: Page) => page.locator("ticket-widget");
const link = (page: Page, name: string | RegExp) => widget(page).getByRole("link", { name });
const inDays = (days: number) => new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 19);

function add(id: string, path: string, data: object) {
  return api(organizer, "POST", `ticketing/events/${id}/${path}`, { data });
}

function edit(id: string, data: object) {
  return api(organizer, "PUT", `events/${id}`, { data: { status: "PUBLISHED", ...data } });
}

/** Opens the club's website, which allows the site nothing but a script, requests and images. */
async function openWebsite(page: Page, body: string, query = ""): Promise<void> {
  const site = new URL(organizer.url()).origin;
  const policy = `default-src 'none'; script-src ${site}; connect-src ${site}; img-src ${site}`;
  html = `<!doctype html><html lang="en"><title>Club</title>
    ${body.includes("<style>") ? "" : `<meta http-equiv="Content-Security-Policy" content="${policy}">`}
    <main><h1>Club</h1>${body}</main>`;
  await page.goto(`http://127.0.0.2:${(website.address() as AddressInfo).port}/${query}`);
}

function embed(page: Page, attributes: string, extra = ""): Promise<void> {
  const script = new URL("/widget/v1.js", organizer.url());
  const element = `<ticket-widget ${attributes}></ticket-widget>`;
  return openWebsite(page, `${extra}<script type="module" src="${script}"></script>${element}`);
}

async function follow(page: Page, target: Locator): Promise<Page> {
  const [tab] = await Promise.all([page.context().waitForEvent("page"), target.click()]);
  return tab;
}

async function pay(checkout: Page, name: string, total: number): Promise<void> {
  await checkout.getByLabel("Full name").fill("Nora Bellini");
  await checkout.getByLabel("Email", { exact: true }).fill(`${name}-${runId}@example.com`);
  await checkout.getByRole("button", { name: "Continue to payment" }).click();
  await checkout.getByRole("button", { name: new RegExp(`^Pay ${total}`) }).click();
  await expect(checkout.getByRole("heading", { name: "You're going!" })).toBeVisible({
    timeout: 30_000,
  });
}

/** Returns the workspace's snippet for the event. */
async function copySnippet(code = ""): Promise<string> {
  await organizer.goto("/en/organizer/integrations/widget");
  const option = organizer.getByRole("option", { name: /Basement Night/ });
  await organizer.getByLabel("What to show").selectOption({ label: await option.innerText() });
  await organizer.getByLabel("Promo code").fill(code);
  await organizer.keyboard.press("Tab");
  await expect(link(organizer, "Get tickets")).toBeVisible();
  return organizer.getByLabel("HTML for your website").inputValue();
}

test.beforeAll(async ({ browser }) => {
  test.setTimeout(120_000);
  await once(website.listen(0, "127.0.0.2"), "listening");
  organizer = await signUp(browser, "Organization", runId);
  await onboard(organizer);
  eventId = await createEvent(organizer);
  await add(eventId, "ticket-types", { type: "Entry", price: 12, quantity: 50 });
  const hidden = { type: "Backstage", price: 30, quantity: 5, isHidden: true };
  const { id } = await add(eventId, "ticket-types", hidden);
  await add(eventId, "promo-codes", { code: "CREW", ticketTypeIds: [id] });
  await add(eventId, "promoters", { name: "Owl", ref: "owl" });
});

test.afterAll(() => void website.close());

test("a purchase from another site has the selection, the code and the promoter", async ({
  page,
}) => {
  const snippet = await copySnippet("crew");
  await page.goto("/en/about");
  const headers: Promise<Record<string, string>>[] = [];
  page.on("request", (request) => headers.push(request.allHeaders()));
  await openWebsite(page, snippet, "?ref=owl");
  await expect(widget(page).getByText("Unlocked by your code")).toBeVisible();
  await widget(page).getByLabel("Entry").selectOption("2");
  await widget(page).getByLabel("Backstage").selectOption("1");
  expect(await violations(page)).toEqual([]);
  const checkout = await follow(page, link(page, "Get tickets"));

  await expect(checkout.getByRole("textbox", { name: "Entry", exact: true })).toHaveValue("2");
  await checkout.getByRole("button", { name: "Remove one: Entry" }).click();
  const response = await checkout.reload();
  expect(response?.headers()["content-security-policy"]).toContain("frame-ancestors 'none'");
  await pay(checkout, "promoted", 42);

  const { items } = await api(organizer, "GET", `ticketing/events/${eventId}/promoters`);
  expect(items).toMatchObject([{ ref: "owl", orders: 1, sold: 2 }]);
  const names = (await Promise.all(headers)).flatMap(Object.keys);
  expect(names.filter((name) => ["cookie", "authorization"].includes(name))).toEqual([]);
  expect(await page.evaluate(() => [document.cookie, localStorage.length])).toEqual(["", 0]);
});

test("the widget and a link select no more than the event's capacity", async ({ page }) => {
  const id = await createEvent(organizer, { title: "Small Room", unlisted: true });
  const offer = { price: 0, quantity: 50 };
  const early = await add(id, "ticket-types", { type: "Early", ...offer });
  await add(id, "ticket-types", { type: "Late", ...offer });
  await api(organizer, "PUT", `ticketing/events/${id}/capacity`, { data: { capacity: 3 } });
  await embed(page, `event="${id}"`);
  await widget(page).getByLabel("Early").selectOption("2");
  await expect(widget(page).getByLabel("Late").locator("option:enabled")).toHaveText(["0", "1"]);

  await page.goto(`/en/events/${id}/tickets?tickets=${early.id}:999`);
  await expect(page.getByRole("textbox", { name: "Early", exact: true })).toHaveValue("3");
  await expect(page.getByText("We've reduced your selection")).toBeVisible();
});

test("a purchase from the organizer's list is a view, and a sale of the widget", async ({
  page,
}) => {
  await createEvent(organizer, { title: "Private Party", unlisted: true });
  await embed(page, `organizer="${(await session(organizer)).id}" code="EXPIRED"`);
  await expect(widget(page).getByRole("listitem")).toHaveText([/Basement Night.*From .*12/]);
  await widget(page).locator("summary").press("Enter");
  await expect(link(page, "Get tickets")).not.toHaveAttribute("href", /code=/);
  await expect(widget(page).getByRole("combobox")).toHaveCount(1);
  const view = page.context().waitForEvent("request", (sent) => sent.url().endsWith("/views"));
  await pay(await follow(page, link(page, "Get tickets")), "listed", 12);
  await view;

  await organizer.goto(`/en/events/${eventId}/sales`);
  const rows = organizer.getByRole("region", { name: "Sales by source" }).locator("tbody tr");
  await expect(rows).toHaveText([/Promoter\s*2/, /Website widget\s*1/]);
});

test("the widget is unchanged at 320 px if the page restyles every element", async ({ page }) => {
  await page.setViewportSize({ width: 320, height: 640 });
  const reset = "<style>body { margin: 0 } h1 { position: fixed; visibility: hidden }</style>";
  const screenshots = [];
  for (const styles of [reset, reset + RESTYLED]) {
    await embed(page, `event="${eventId}" lang="de" theme="dark" code="CREW"`, styles);
    await expect(link(page, "Tickets kaufen")).toHaveAttribute("href", /\/de\/events\//);
    await expect(widget(page).locator("img")).not.toHaveJSProperty("naturalWidth", 0);
    screenshots.push(await widget(page).screenshot());
    if (styles !== reset) continue;
    expect(await page.evaluate(horizontalOverflow)).toBe(0);
    expect(await violations(page)).not.toContainEqual(expect.stringContaining("color-contrast"));
  }
  expect(screenshots[1]?.equals(screenshots[0] ?? Buffer.of())).toBe(true);
});

test("an event that is cancelled or cannot be loaded leaves a message and a link", async ({
  page,
}) => {
  const draftId = await createEvent(organizer, { status: "DRAFT", title: "Draft" });
  const deletedId = await createEvent(organizer, { title: "Deleted" });
  await edit(deletedId, { status: "CANCELLED" });
  await embed(page, `event="${deletedId}"`);
  await expect(widget(page).getByText("This event has been cancelled.")).toBeVisible();
  await expect(widget(page).getByRole("link")).toHaveText(["Deleted", /^More from/]);
  await api(organizer, "DELETE", `events/${deletedId}`);
  const events = [draftId, deletedId, "search"].map((id) => `event="${id}"`);
  for (const attributes of [...events, 'series="none"', 'organizer="none"', ""]) {
    await embed(page, attributes);
    await expect(widget(page).getByRole("status")).toHaveText("This event isn't available.");
    await expect(link(page, "Open ticket shop")).toBeVisible();
  }

  const headers = { "Access-Control-Allow-Origin": "*" };
  await page.route("**/ticket-types", (route) => route.fulfill({ status: 429, headers }), {
    times: 1,
  });
  await embed(page, `event="${eventId}" promoter="owl"`);
  await expect(widget(page).getByRole("status")).toHaveText(/can't be shown/);
  await expect(link(page, "Open ticket shop")).toHaveAttribute("href", /events\/.*ref=owl/);
  await widget(page).getByRole("button", { name: "Try again" }).click();
  await expect(link(page, "Get tickets")).toBeVisible();

  await page.route("**/widget/v1.js", (route) => route.abort());
  await openWebsite(page, await copySnippet());
  const eventPage = await follow(page, link(page, "Tickets"));
  await expect(eventPage.getByRole("heading", { name: "Basement Night" })).toBeVisible();
});

test("the widget follows the sale, the tables and the date of a night", async ({ page }) => {
  const title = "<b>Late</b> Night";
  const id = await createEvent(organizer, { title, date: inDays(3), endDate: inDays(3.2) });
  const offer = { price: 0, quantity: 1 };
  const saleStart = `${inDays(1)}Z`;
  const type = await add(id, "ticket-types", { type: "Guest", ...offer, saleStart });
  const show = async (text: string | RegExp) => {
    await expect(async () => {
      await embed(page, `event="${id}"`);
      await expect(widget(page).getByText(text)).toBeVisible({ timeout: 3_000 });
    }).toPass({ timeout: 20_000 });
  };
  await show(/On sale from/);
  await expect(widget(page).getByRole("link")).toHaveText([title, "Notify me when sales open"]);

  // The open page shows the sale once it starts.
  await page.clock.install();
  await show(/On sale from/);
  await api(organizer, "PUT", `ticketing/ticket-types/${type.id}`, {
    data: { ...offer, saleStart: `${inDays(-1)}Z` },
  });
  await page.clock.fastForward(DAY_MS + 10_000);
  await expect(link(page, "Get tickets")).toBeVisible();
  await page.clock.setSystemTime(Date.now());

  await add(id, "guests", { name: "Ada", ticketTypeId: type.id });
  await show("Sold out");
  await expect(widget(page).getByRole("link")).toHaveText([title, "Join waiting list"]);

  const { nightOf } = await api(organizer, "GET", `events/${id}`);
  const rule = { frequency: "weekly", startsOn: nightOf };
  const series = await api(organizer, "POST", "events/series", { data: { eventId: id, rule } });
  await embed(page, `series="${series.seriesId}" limit="1"`);
  await expect(widget(page).getByRole("listitem")).toHaveText([/Late/]);

  const late = await add(id, "ticket-types", { type: "Late", price: 7, quantity: 5 });
  await api(organizer, "PUT", `ticketing/ticket-types/${late.id}`, {
    data: { price: 9, quantity: 5 },
  });
  await show(/^\D+9$/);

  const rates = [{ name: "Bottle", price: 200, deposit: 50, includedGuests: 4 }];
  const tables = [{ name: "T1", minParty: 2, maxParty: 6 }];
  await add(id, "table-zones", { name: "Balcony", rates, tables });
  await show(/Party size 2–6/);
  const checkout = await follow(page, link(page, "Book a table"));
  await expect(checkout.getByText("Bottle").first()).toBeVisible();

  for (const [city, day] of Object.entries({ Rimini: 5, Forlì: 4 })) {
    const times = await widget(page).locator(".date").innerText();
    await edit(id, { date: inDays(day), endDate: inDays(day + 0.2), location: { city } });
    await show(city);
    await expect(widget(page).locator(".date")).not.toHaveText(times);
  }
});
