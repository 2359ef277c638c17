/** Tests reports, decisions and verification as reporters, buyers and organizers see them. */
import { expect, test, type Page } from "@playwright/test";
import { PASSWORD, signUp } from "./kit/accounts";
import { signInAsAdministrator } from "./kit/administrator";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";
import { clippedTexts, horizontalOverflow } from "./kit/layout";
import { waitUntilLoaded } from "./kit/pages";
import { onboard } from "./kit/payouts";

const runId = `r${Date.now().toString(36)}`;
const TITLE = `Rooftop Session ${runId}`;
const FACTS = "The venue confirmed that it has no such booking.";

// The viewport is tall, because axe reports controls under the tab bar as too small to tap.
test.use({ viewport: { width: 390, height: 2000 }, contextOptions: { reducedMotion: "reduce" } });

async function expectAccessible(page: Page): Promise<void> {
  await waitUntilLoaded(page);
  expect.soft(await violations(page), page.url()).toEqual([]);
  expect.soft(await page.evaluate(horizontalOverflow), page.url()).toBe(0);
  expect.soft(await page.evaluate(clippedTexts), page.url()).toEqual([]);
}

/** Opens a page until it shows a text, because measures take a moment to reach the services. */
async function expectOnPage(page: Page, path: string, text: string): Promise<void> {
  await expect(async () => {
    await page.goto(`/en/${path}`);
    await expect(page.getByText(text).first()).toBeVisible({ timeout: 5_000 });
  }).toPass({ timeout: 20_000 });
}

async function report(page: Page, target: string): Promise<void> {
  await page
    .getByRole("button", { name: `Report ${target}` })
    .first()
    .click();
  const dialog = page.getByRole("dialog", { name: `Report ${target}` });
  await dialog.getByLabel("Reason").selectOption("spam");
  await dialog.getByLabel("Explanation").fill("This advertises another website.");
  await dialog.getByRole("checkbox").check();
  await dialog.getByRole("button", { name: "Send report" }).click();
  await expect(dialog.getByText("We've received your report.")).toBeFocused();
  await page.keyboard.press("Escape");
}

test.describe.serial("an organizer and a buyer", () => {
  let admin: Page;
  let organizer: Page;
  let buyer: Page;
  let organizerId = "";
  let eventId = "";
  let orderId = "";

  async function decide(targetType: string, targetId: string, types: string[]): Promise<void> {
    const { id, version } = await api(admin, "POST", "users/admin/cases", {
      data: { targetType, targetId },
    });
    const measures = types.map((type) => ({ type, scope: "target" }));
    const reasons = { facts: FACTS, ground: "fraud", basis: "terms", reference: "Acceptable use" };
    await api(admin, "POST", `users/admin/cases/${id}/decisions`, {
      data: { version, measures, ...reasons },
    });
  }

  test.beforeAll(async ({ browser }) => {
    admin = await (await browser.newContext()).newPage();
    await signInAsAdministrator(admin);
    organizer = await signUp(browser, "Organization", runId);
    buyer = await signUp(browser, "Member", runId);
    organizerId = (await session(organizer)).id;
    const event = JSON.stringify({
      creatorId: organizerId,
      status: "PUBLISHED",
      title: TITLE,
      unlisted: true,
      location: { name: "Teatro Brina", city: "Cesena" },
      date: "2099-06-01T20:00:00",
    });
    const poster = { name: "poster.png", mimeType: "image/png", buffer: await buyer.screenshot() };
    ({ eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } }));
    await onboard(organizer);
    const ticketType = await api(organizer, "POST", `ticketing/events/${eventId}/ticket-types`, {
      data: { type: "Standard", price: 0, quantity: 10 },
    });
    const data = {
      userId: (await session(buyer)).id,
      items: [{ ticketTypeId: ticketType.id, attendeeName: "Ada Rossi" }],
      successUrl: buyer.url(),
      cancelUrl: buyer.url(),
    };
    ({ orderId } = await api(buyer, "POST", "ticketing/checkout-sessions", { data }));
  });

  test.afterAll(async () => {
    for (const page of [admin, organizer, buyer]) await page?.context().close();
  });

  test("a visitor must complete the report form and gets a private receipt", async ({ page }) => {
    await page.goto(`/en/users/${organizerId}`);
    await page.getByRole("button", { name: "Report profile" }).click();
    const dialog = page.getByRole("dialog");
    const send = dialog.getByRole("button", { name: "Send report" });
    await send.click();
    await expect(dialog.locator("[aria-invalid=true]")).toHaveCount(5);
    await expect(dialog.getByLabel("Reason")).toBeFocused();
    await expectAccessible(page);

    // This is the only ground that needs no name and email address.
    await dialog.getByLabel("Reason").selectOption("child-abuse");
    await dialog.getByLabel("Explanation").fill("Test of an anonymous report.");
    await dialog.getByRole("checkbox").check();
    await send.click();
    await dialog.getByRole("link", { name: "View report" }).click();
    await expect(page.getByText("Under review")).toBeVisible();
    await expect(page).toHaveURL(/reports\/[^#]+$/);
    await expectAccessible(page);

    const link = await page.getByLabel("Link to this report").inputValue();
    const tab = await page.context().newPage();
    await tab.goto(page.url());
    await expect(tab.getByRole("heading", { level: 1 })).toHaveText("This link is invalid.");
    await tab.goto(link);
    await expect(tab.getByText("Under review")).toBeVisible();
  });

  test("a member reports a chat message and a review", async () => {
    const buyerId = (await session(buyer)).id;
    const { conversationId } = await api(buyer, "POST", `chat/users/${buyerId}/conversations`, {
      data: { recipientId: organizerId, content: "Is there a cloakroom?" },
    });
    const path = `chat/users/${organizerId}/conversations/${conversationId}/messages`;
    await api(organizer, "POST", path, { data: { content: "Pay on our other website." } });
    await buyer.goto(`/en/chat/${conversationId}`);
    await report(buyer, "message");
    await expect(buyer.getByRole("button", { name: "Report message" })).toBeFocused();
    await expectAccessible(buyer);

    const { items } = await api(buyer, "GET", "events/search?status=COMPLETED&title=Pompelmo");
    await buyer.goto(`/en/events/${items[0].eventId}`);
    await report(buyer, "review");
    await buyer.goto("/en/moderation");
    const reports = buyer.getByRole("region", { name: "Your reports" }).getByRole("listitem");
    await expect(reports).toContainText(["Review", "Chat message"]);
  });

  test("a verified organizer gets the badge and is named at checkout", async () => {
    // The demo does not require approval, so simulate an installation that does.
    const settings = await api(organizer, "GET", "ticketing/payment-settings");
    await organizer.route("**/payment-settings", (route) =>
      route.fulfill({ json: { ...settings, requiresSellerApproval: true } }),
    );
    await expectOnPage(organizer, "events/new", "Only verified organizers can add paid tickets.");
    await organizer.goto("/en/organizer/payouts");
    await expectAccessible(organizer);
    await organizer.getByRole("button", { name: "Request verification" }).click();
    await expect(organizer.getByRole("region", { name: "Verification" })).toContainText(
      "Under review",
    );

    const path = "ticketing/admin/verifications";
    const { items } = await api(admin, "GET", `${path}?organizerId=${organizerId}`);
    const data = { decision: "approve", fingerprint: items[0].fingerprint };
    await api(admin, "POST", `${path}/${organizerId}/decision`, { data });
    await expectOnPage(buyer, `users/${organizerId}`, "Verified organizer");
    await expectOnPage(buyer, `events/${eventId}/tickets`, "Sold by Brina Eventi Srl");
  });

  test("stopped sales are explained to both, and the organizer appeals", async () => {
    await decide("event", eventId, ["stop-sales"]);
    await expectOnPage(buyer, `events/${eventId}/tickets`, "sales for this event are paused");
    await expectOnPage(buyer, `events/${eventId}`, "sales for this event are paused");
    await expect(buyer.getByRole("link", { name: "Get tickets" })).toHaveCount(0);
    await expectOnPage(
      organizer,
      `events/${eventId}/sales`,
      "A moderator has stopped ticket sales",
    );

    const banner = organizer.getByRole("complementary", { name: "Account status" });
    await banner.getByRole("link", { name: "View reasons" }).click();
    await expect(organizer.getByRole("article")).toContainText(FACTS);
    await expectAccessible(organizer);
    await organizer.getByLabel("Why is the decision wrong?").fill("We have a signed contract.");
    await organizer.getByRole("button", { name: "Send appeal" }).click();
    await expect(organizer.getByRole("region", { name: "Your appeal" })).toBeFocused();
    await banner.getByRole("button", { name: "Close" }).click();
    await expect(banner).toBeHidden();
  });

  test("a suspension removes the event from a visitor's open tab", async ({ page }) => {
    await page.goto(`/en/events/${eventId}`);
    await expect(page.getByRole("button", { name: "Report event" })).toBeVisible();
    await decide("profile", organizerId, ["suspend", "hold-payouts"]);
    await expectOnPage(organizer, "organizer/payouts", "Your payouts are on hold");
    await expectOnPage(organizer, `events/${eventId}/sales`, "you can't create or edit anything");
    await expect(organizer.getByRole("button", { name: "Duplicate event" })).toBeHidden();
    await expectOnPage(organizer, "events/new", "you can't create or edit anything");
    await expect(organizer.getByLabel("Title")).toBeHidden();
    await expectOnPage(organizer, `events/${eventId}`, "A moderator has hidden this event");
    await expectAccessible(organizer);
    await expectOnPage(organizer, "moderation", "Suspend account");
    await expectAccessible(organizer);

    await page.clock.setSystemTime(Date.now() + 60_000);
    await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
    await expect(page.getByRole("heading", { level: 1 })).toContainText("no longer available");
  });

  test("the buyer keeps the order and the chat of a hidden event", async () => {
    await expectOnPage(buyer, `events/${eventId}`, "Existing tickets aren't affected");
    await expectAccessible(buyer);
    await expectOnPage(buyer, `orders/${orderId}`, "Teatro Brina");
    await expect(buyer.getByRole("img", { name: "Ticket QR code" })).toBeVisible();
    await buyer.goto("/en/chat");
    await buyer.locator("[id^=conversation-]").click();
    await expect(buyer.getByRole("article").first()).toContainText("Is there a cloakroom?");
  });

  test("a suspended member signs in, shows a ticket and exports data", async ({ page }) => {
    await decide("profile", (await session(buyer)).id, ["suspend"]);
    // The events service stops serving a hidden event to its buyers after some time.
    await page.route(`**/api/events/${eventId}`, (route) => route.fulfill({ status: 404 }));
    await page.goto("/en/sign-in?next=/en/tickets");
    await page.getByLabel("Username").fill(`member-${runId}`);
    await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
    await page.keyboard.press("Enter");
    await expect(page.getByText("Your account is suspended.")).toBeVisible();
    await expect(page.getByText("Teatro Brina")).toBeVisible();
    await expectAccessible(page);
    await page.getByRole("button", { name: "Show ticket" }).click();
    await expect(page.getByRole("dialog", { name: TITLE }).getByRole("img")).toBeVisible();

    await page.goto("/en/settings/data");
    const download = page.waitForEvent("download");
    await page.getByRole("button", { name: "Download" }).click();
    expect((await download).suggestedFilename()).toBe("eventonight-export.zip");
    await page.goto("/en/users/@sunset");
    await page.getByRole("button", { name: "Follow", exact: true }).click();
    await expect(page.getByText("while the account is suspended").first()).toBeVisible();
  });
});

test("legal pages show the installation's texts without interpreting markup", async ({ page }) => {
  const markup = "<b>Condizioni</b>";
  const terms = { language: "it", sections: [{ title: "", paragraphs: [markup] }] };
  const json = { contactEmail: "legal@example.com", terms, privacy: null, imprint: null };
  await page.route("**/legal.json?*", (route) => route.fulfill({ json }));
  await page.goto("/en/terms");
  await expect(page.locator("main [lang=it]")).toHaveText(markup);
  await page.getByRole("link", { name: "Legal notice" }).click();
  await expect(page.getByText("hasn't published this document")).toBeVisible();
  await expect(page.getByRole("link", { name: json.contactEmail })).toBeVisible();
});
