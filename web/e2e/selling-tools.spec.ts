/** An organizer sets up the selling tools, and follows a sale with a code and a promoter's link. */
import { readFile } from "node:fs/promises";
import { expect, test, type Page } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";
import { onboard } from "./kit/payouts";

test.describe.configure({ mode: "serial" });
test.setTimeout(120_000);

const runId = `s${Date.now().toString(36)}`;
const WEEK_MS = 7 * 24 * 3_600_000;
let organizer: Page;
let member: Page;
let eventId = "";
let salesUrl = "";

const dialog = () => organizer.getByRole("dialog").last();
const button = (name: string) => organizer.getByRole("button", { name });
const toastsGone = () => expect(organizer.locator("ul[popover]")).toBeHidden();
const ticketTypes = (page: Page) => api(page, "GET", `ticketing/events/${eventId}/ticket-types`);
const openTab = (tab: string) =>
  organizer.goto(`/en/organizer/selling?event=${eventId}&tab=${tab}`);

test.beforeAll(async ({ browser }) => {
  organizer = await signUp(browser, "Organization", runId);
  member = await signUp(browser, "Member", runId);
  await onboard(organizer);
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    status: "PUBLISHED",
    title: "Cellar Session",
    location: { city: "Cesena" },
    date: new Date(Date.now() + WEEK_MS).toISOString().slice(0, 19),
    unlisted: true,
  });
  const poster = { name: "poster.png", mimeType: "image/png", buffer: await member.screenshot() };
  ({ eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } }));
  const data = { type: "Regular", price: 0, currency: "EUR", quantity: 5 };
  await api(organizer, "POST", `ticketing/events/${eventId}/ticket-types`, { data });
});

test("the editor adds a hidden ticket type with a quantity phase", async () => {
  await organizer.goto(`/en/events/${eventId}/edit`);
  await button("Add ticket type").click();
  const type = organizer.locator("#event-tickets li").last();
  await type.getByLabel("Name", { exact: true }).fill("Backstage");
  await type.getByLabel("Price (EUR)").fill("20");
  await type.getByText("Advanced settings").click();
  await type.getByLabel("Hide this ticket type").check();
  await type.getByRole("button", { name: "Add price phase" }).click();
  await type.getByLabel("Price (EUR)").last().fill("10");
  await type.getByLabel("Up to ticket no.").fill("1");
  expect(await violations(organizer)).toEqual([]);
  await button("Save changes").click();
  await expect
    .poll(() => ticketTypes(organizer))
    .toMatchObject([
      {},
      { isHidden: true, phases: [{ name: "Early bird", quantity: 1, price: 10 }] },
    ]);
  expect(await ticketTypes(member)).toHaveLength(1);
});

test("the organizer reserves tickets for guests and sets a capacity above them", async () => {
  await organizer.goto(`/en/organizer/door?event=${eventId}&tab=guests`);
  await button("Reserve tickets").click();
  await dialog().getByLabel("Number of tickets").fill("5");
  await button("Save").click();
  await expect(organizer.getByText("Regular: 5 of 5 left")).toBeVisible();
  await toastsGone();
  expect(await violations(organizer)).toEqual([]);

  await openTab("settings");
  await organizer.getByLabel("Event capacity").fill("4");
  await button("Save").click();
  await expect(organizer.getByRole("main").getByRole("alert")).toContainText("already sold");
  await organizer.getByLabel("Event capacity").fill("50");
  await organizer.getByLabel("Allow ticket transfers").uncheck();
  await button("Save").click();
  await expect
    .poll(() => api(organizer, "GET", `ticketing/events/${eventId}`))
    .toMatchObject({ capacity: 50, allowsTransfers: false });
});

test("the organizer creates, edits and disables a code", async () => {
  await openTab("codes");
  await button("Create code").click();
  await dialog().getByLabel("Code", { exact: true }).fill("friends");
  await dialog().getByLabel("Percent off").fill("50");
  await dialog().getByLabel("Backstage (hidden)").check();
  await dialog().getByLabel("Reserved tickets").fill("4");
  expect(await violations(organizer)).toEqual([]);
  await dialog().getByRole("button", { name: "Create code" }).click();
  await button("Edit FRIENDS").click();
  await dialog().getByLabel("Total uses").fill("10");
  await button("Save").click();
  const row = organizer.getByRole("main").getByRole("listitem");
  await expect(row).toContainText("0 of 10 uses · 4 reserved tickets left");
  await button("Disable FRIENDS").dblclick();
  await expect(row).toContainText("0 reserved tickets left");
  await button("Enable FRIENDS").click();
  await expect(row).toContainText("4 reserved tickets left");
});

test("a batch of codes is generated once and exported", async () => {
  await button("Generate codes").click();
  await dialog().getByLabel("Number of codes").fill("3");
  await dialog().getByLabel("Prefix").fill("PRESS-");
  await dialog().getByLabel("Percent off").fill("100");
  await dialog().getByRole("button", { name: "Generate codes" }).dblclick();
  const download = organizer.waitForEvent("download");
  await dialog().getByRole("button", { name: "Export CSV" }).click();
  const csv = await readFile(await (await download).path(), "utf8");
  expect(csv.match(/PRESS-/g)).toHaveLength(3);
  await dialog().getByRole("button", { name: "Close" }).click();
  await expect(organizer.getByText("4 codes", { exact: true })).toBeVisible();
  await button("Delete PRESS-").first().click();
  await dialog().getByRole("button", { name: "Delete" }).click();
  await expect(organizer.getByText("3 codes", { exact: true })).toBeVisible();
  await toastsGone();
  expect(await violations(organizer)).toEqual([]);
});

test("a sale with a promoter's link and a code is reported to both", async () => {
  await openTab("promoters");
  await button("Add promoter").click();
  await dialog().getByLabel("Name").fill("Night Owl");
  await dialog().getByRole("button", { name: "Add promoter" }).click();
  await dialog().getByLabel("Add a promo code").fill("friends");
  await expect(dialog().getByLabel("Link for buyers")).toHaveValue(
    /\/e\/[\w-]+\?ref=night-owl&code=FRIENDS$/,
  );
  salesUrl = await dialog().getByLabel("Secret sales link").inputValue();
  expect(await violations(organizer)).toEqual([]);
  await member.goto(await dialog().getByLabel("Link for buyers").inputValue());
  await expect(member.getByRole("heading", { name: "Cellar Session" })).toBeVisible();

  const ticketTypeId = (await ticketTypes(organizer))[1].id;
  const data = {
    userId: (await session(member)).id,
    items: ["Ada", "Zoë"].map((attendeeName) => ({ ticketTypeId, attendeeName })),
    code: "FRIENDS",
    ref: "night-owl",
    successUrl: member.url(),
    cancelUrl: member.url(),
  };
  const { orderId } = await api(member, "POST", "ticketing/checkout-sessions", { data });
  const order = () => api(member, "GET", `ticketing/orders/${orderId}`);
  await member.goto((await order()).paymentUrl);
  await member.getByRole("button", { name: /^Pay \D?\d/ }).click();
  await expect.poll(async () => (await order()).status.value).toBe("COMPLETED");

  // One ticket costs 10 and the other 20, and the code takes off half.
  await organizer.reload();
  await expect(organizer.getByRole("cell")).toHaveText(["1", "2", "€15"]);
  await organizer.goto(`/en/organizer/orders/${orderId}`);
  await expect(organizer.locator(".facts dd")).toContainText(["FRIENDS", "€15", "night-owl"]);
  await member.goto(salesUrl);
  await expect(member.getByRole("definition")).toHaveText(["2", "1", "€15"]);
  expect(await violations(member)).toEqual([]);
});

test("replacing the secret link revokes the old one", async () => {
  await openTab("promoters");
  await button("Manage Night Owl").click();
  await button("Replace secret link").click();
  await dialog().getByRole("button", { name: "Replace secret link" }).click();
  const newUrl = await organizer.getByLabel("Secret sales link").inputValue();
  await member.reload();
  await expect(member.getByText("This link is incomplete or no longer valid.")).toBeVisible();
  await member.goto(newUrl);
  await expect(member.getByText("Night Owl")).toBeVisible();
});

test("the organizer sees and removes a waiting list entry", async () => {
  const path = `ticketing/ticket-types/${(await ticketTypes(member))[0].id}/waiting-list-entry`;
  await api(member, "PUT", path, { data: { quantity: 2 } });
  await openTab("waiting-list");
  await expect(organizer.getByRole("definition")).toHaveText(["1", "2", "0", "0"]);
  expect(await violations(organizer)).toEqual([]);
  await button(`Remove member-${runId}`).click();
  await dialog().getByRole("button", { name: "Remove" }).click();
  await expect(organizer.getByText("No one is waiting.")).toBeVisible();
});

test("a duplicate has the sale settings and the hidden ticket type", async () => {
  await organizer.goto(`/en/events/${eventId}/sales`);
  await expect(organizer.getByRole("columnheader", { name: "Set aside" })).toBeVisible();
  await button("Duplicate event").click();
  await dialog()
    .getByRole("checkbox", { name: /promo code/ })
    .uncheck();
  expect(await violations(organizer)).toEqual([]);
  await button("Create draft").click();
  await expect(organizer.getByLabel("Hide this ticket type").last()).toBeChecked();
  await organizer.getByRole("link", { name: "Set up codes" }).click();
  await expect(organizer.getByText("is a draft.")).toBeVisible();
  await expect(organizer.getByText("No codes")).toBeVisible();
  await button("Promoters").click();
  await expect(button("Manage Night Owl")).toBeVisible();
  await button("Sale settings").click();
  await expect(organizer.getByLabel("Event capacity")).toHaveValue("50");
  await expect(organizer.getByLabel("Allow ticket transfers")).not.toBeChecked();
});
