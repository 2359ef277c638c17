/** An event sells out. One ticket is resold to the waiting list, and another one is transferred. */
import { expect, test, type Page } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";
import { mailedCode, mailedLink } from "./kit/mail";
import { onboard } from "./kit/payouts";

test.describe.configure({ mode: "serial" });
test.setTimeout(120_000);

const runId = `w${Date.now().toString(36)}`;
const TITLE = `Full House ${runId}`;
const WEEK_MS = 7 * 24 * 3_600_000;
// The viewport fits the whole page, because axe reports any control that the tab bar half covers.
const VIEWPORT = { width: 360, height: 3_000 };

let organizer: Page;
let seller: Page;
let sender: Page;
let fan: Page;
let eventId = "";

const button = (page: Page, name: string | RegExp) => page.getByRole("button", { name });
const main = (page: Page) => page.getByRole("main");
const offlineTickets = (page: Page) => page.evaluate(() => localStorage.getItem("own:tickets"));

async function expectAccessible(page: Page): Promise<void> {
  await page.setViewportSize(VIEWPORT);
  // Toasts are outside the landmarks, which axe reports.
  await expect(page.locator("ul.messages li")).toHaveCount(0);
  expect(await violations(page)).toEqual([]);
  const width = await page.evaluate(() => document.documentElement.scrollWidth);
  expect(width, "scrolls sideways").toBeLessThanOrEqual(VIEWPORT.width);
}

async function pay(page: Page): Promise<void> {
  await button(page, "Continue to payment").click();
  await button(page, /^Pay \D?\d/).click();
  await expect(page.getByRole("heading", { name: "You're going!" })).toBeVisible({
    timeout: 30_000,
  });
}

/** Opens the tickets page, and returns the code of the user's ticket once it is cached. */
async function openTickets(page: Page): Promise<string> {
  await page.goto("/en/tickets");
  const { items } = await api(page, "GET", `ticketing/users/${(await session(page)).id}/tickets`);
  await expect.poll(() => offlineTickets(page)).toContain(items[0].code);
  return items[0].code;
}

async function setTransfers(allowsTransfers: boolean): Promise<void> {
  const headers = { Authorization: `Bearer ${(await session(organizer)).accessToken}` };
  const url = `/api/ticketing/events/${eventId}/transfer-policy`;
  await expect(await organizer.request.put(url, { headers, data: { allowsTransfers } })).toBeOK();
}

test.beforeAll(async ({ browser }) => {
  test.setTimeout(180_000);
  organizer = await signUp(browser, "Organization", runId);
  seller = await signUp(browser, "Member", `${runId}a`);
  sender = await signUp(browser, "Member", `${runId}b`);
  fan = await signUp(browser, "Member", `${runId}c`);
  await onboard(organizer);
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    status: "PUBLISHED",
    title: TITLE,
    unlisted: true,
    location: { city: "Cesena" },
    date: new Date(Date.now() + WEEK_MS).toISOString().slice(0, 19),
  });
  const poster = { name: "poster.png", mimeType: "image/png", buffer: await fan.screenshot() };
  ({ eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } }));
  await expect(async () => {
    expect((await api(organizer, "GET", `ticketing/events/${eventId}`)).status).toBe("PUBLISHED");
  }).toPass();
  const data = { type: "Floor", price: 20, currency: "EUR", quantity: 2 };
  await api(organizer, "POST", `ticketing/events/${eventId}/ticket-types`, { data });
  for (const buyer of [seller, sender]) {
    await buyer.goto(`/en/events/${eventId}/tickets`);
    await pay(buyer);
  }
});

test.afterAll(async () => {
  for (const page of [organizer, seller, sender, fan]) await page?.context().close();
});

test("a guest and a member join the waiting list of a sold-out event", async ({
  page: visitor,
}) => {
  await visitor.goto(`/en/events/${eventId}`);
  const email = `waiting-${runId}@example.com`;
  await button(visitor, "Join waiting list").click();
  await visitor.getByLabel("Email", { exact: true }).fill(email);
  await button(visitor, "Send code").click();
  await visitor.getByLabel("Confirmation code").fill(await mailedCode(visitor, email));
  await button(visitor, "Join waiting list").click();
  await expect(main(visitor)).toContainText("You're number 1 on the list");
  await button(visitor, "Contact organizer").click();
  await visitor.getByLabel("Your name").fill("Nora Bellini");
  await visitor.getByLabel("Message", { exact: true }).fill("Is there a cloakroom?");
  await visitor.getByRole("button", { name: "Send", exact: true }).click();
  await expect(visitor.getByText("Message sent.").first()).toBeVisible();
  await visitor.goto("/en/tickets");
  await expect(main(visitor)).toContainText("You're number 1 on the list");
  await expectAccessible(visitor);
  await button(visitor, "Leave waiting list").click();
  await visitor.getByRole("dialog").getByRole("button", { name: "Leave waiting list" }).click();
  await expect(button(visitor, "Leave waiting list")).toHaveCount(0);
  await organizer.goto("/en/chat");
  await organizer.getByRole("link", { name: /Nora Bellini/ }).click();
  await organizer.getByLabel("Message Nora Bellini").fill("Yes, next to the door.");
  await organizer.getByRole("button", { name: "Send", exact: true }).click();
  await mailedLink(visitor, email, /#contact_/);

  await fan.goto(`/en/events/${eventId}`);
  await fan.getByLabel("Floor: number of tickets to wait for").selectOption("2 tickets");
  await expectAccessible(fan);
  await button(fan, "Join waiting list").click();
  await expect(fan.getByRole("heading", { name: "Waiting list" })).toBeFocused();
  await expect(main(fan)).toContainText("2 × Floor");
  await button(fan, "Leave waiting list").click();
  await fan.getByRole("dialog").getByRole("button", { name: "Leave waiting list" }).click();
  await button(fan, "Join waiting list").click();
  await expect(main(fan)).toContainText("1 × Floor");

  await fan.goto("/en/tickets");
  await expect(main(fan)).toContainText("You're number 1 on the list");
  await expectAccessible(fan);
});

test("a listed ticket is offered to the member, and can be taken back", async () => {
  const code = await openTickets(seller);
  await button(seller, "Resell").click();
  await expect(seller.getByRole("dialog")).toContainText("you get €20 back");
  await expectAccessible(seller);
  await button(seller, "List for resale").click();
  await expect(main(seller)).toContainText("Listed for resale");
  await expect(button(seller, "Show ticket")).toBeHidden();
  expect(await offlineTickets(seller)).not.toContain(code);
  await expect(main(fan)).toContainText("1 ticket is reserved for you", { timeout: 30_000 });
  await expectAccessible(fan);

  await seller.reload();
  await expect(button(seller, "Take back")).toHaveCount(1);
  await expect(seller.getByRole("heading", { name: "Refunded tickets" })).toBeHidden();
  await expectAccessible(seller);
  await button(seller, "Take back").click();
  await expect(button(seller, "Show ticket")).toBeVisible();
  await expect.poll(() => offlineTickets(seller)).toContain(code);
  await expect(main(fan)).toContainText("You're number 1 on the list");
});

test("the member buys the offered ticket, and the seller is refunded", async () => {
  await button(seller, "Resell").click();
  await button(seller, "List for resale").click();
  await fan.getByRole("link", { name: "Go to checkout" }).click({ timeout: 30_000 });
  await expect(button(fan, "Continue to payment")).toBeVisible();
  await expectAccessible(fan);
  await pay(fan);

  await expect(main(seller)).toContainText("Floor · Resold", { timeout: 30_000 });
  await seller.goto("/en/notifications");
  await expect(main(seller)).toContainText(`Your ticket for ${TITLE} was resold`);
  await seller.goto("/en/orders");
  await seller.getByRole("link", { name: TITLE }).click();
  await expect(button(seller, /^Credit note/)).toBeVisible({ timeout: 45_000 });
  await expect(main(seller)).toContainText(/Refunded\s*€20/);
});

test("the transfer button is hidden while the organizer has switched transfers off", async () => {
  await setTransfers(false);
  await sender.goto("/en/tickets");
  await expect(button(sender, "Resell")).toBeVisible();
  await expect(button(sender, "Transfer")).toBeHidden();
  await setTransfers(true);
});

test("a friend accepts an emailed ticket without an account", async ({ page: friend }) => {
  const oldCode = await openTickets(sender);
  await button(sender, "Transfer").click();
  await button(sender, "Create link").click();
  const withdrawnLink = await sender.getByLabel("Transfer link").inputValue();
  await button(sender, "Withdraw link").click();
  const email = `friend-${runId}@example.com`;
  await sender.getByLabel("Recipient's email").fill(email);
  await button(sender, "Send by email").click();
  await expect(sender.getByLabel("Transfer link")).toBeVisible();
  const link = await mailedLink(sender, email, /\/transfers#/);
  await expectAccessible(sender);
  await sender.keyboard.press("Escape");
  await expect(main(sender)).toContainText("Transfer not accepted yet.");

  const urls: string[] = [];
  friend.on("request", (request) => urls.push(request.url().replace(/#.*/, "")));
  await friend.goto(withdrawnLink);
  await expect(main(friend)).toContainText("This link has been withdrawn.");
  await friend.goto(link);
  await expect(friend.getByRole("heading", { name: TITLE })).toBeVisible();
  await expectAccessible(friend);
  await friend.getByLabel("Name on the ticket").fill("Nora Bellini");
  await expectAccessible(friend);

  const denied: string[] = [];
  friend.on("response", (response) => {
    if ([403, 404].includes(response.status())) denied.push(response.url());
  });
  await button(friend, "Accept ticket").dblclick();
  await expect(main(friend)).toContainText("Received by transfer");
  await expect(button(friend, "Request refund")).toBeHidden();
  const download = friend.waitForEvent("download");
  await button(friend, "Download PDF").click();
  await download;
  await button(friend, "Show ticket Nora Bellini").click();
  await expect(friend.getByRole("img", { name: /QR code/ })).toBeVisible();
  expect(denied).toEqual([]);
  expect(urls.filter((url) => url.includes(new URL(link).hash.slice(1)))).toEqual([]);

  await expect(button(sender, "Show ticket")).toBeHidden();
  await expect.poll(() => offlineTickets(sender)).not.toContain(oldCode);
  await sender.getByText("Sent transfers").click();
  await expect(main(sender).locator("details .chip")).toHaveText(["Accepted", "Withdrawn"]);
  await expectAccessible(sender);
  await sender.goto("/en/orders");
  await sender.getByRole("link", { name: TITLE }).click();
  await expect(main(sender).getByText("Transferred", { exact: true })).toBeVisible();
  await expect(button(sender, "Request refund")).toBeHidden();
  await expectAccessible(sender);
});
