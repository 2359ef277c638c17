/** Follows a fake event from the report to the appeal, and checks the pages of the admin area. */
import { expect, test, type Page } from "@playwright/test";
import { signIn, signUp } from "./kit/accounts";
import { signInAsAdministrator } from "./kit/administrator";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";
import { clippedTexts, horizontalOverflow } from "./kit/layout";
import { mailedLink } from "./kit/mail";
import { waitUntilLoaded } from "./kit/pages";
import { onboard } from "./kit/payouts";

const SMOKE = { tag: "@smoke" };
const runId = `a${Date.now().toString(36)}`;
const TITLE = `Secret Headliner ${runId}`;
const REPORT = "The venue is closed on that date.";
const FACTS = "The venue confirmed that it has no such booking.";
const APPEAL = "We booked the venue under our company's name.";
const WEEK_MS = 7 * 24 * 3_600_000;

// Each one-time code works only once, so the tests share a session.
let admin: Page;

test.beforeAll(async ({ browser }) => {
  test.setTimeout(120_000);
  admin = await (await browser.newContext()).newPage();
  await signInAsAdministrator(admin);
});

test.afterAll(() => admin.context().close());

/** Publishes an event and pays for one ticket. */
async function sellTicket(organizer: Page, buyer: Page) {
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    status: "PUBLISHED",
    title: TITLE,
    unlisted: true,
    location: { name: "Teatro Brina", city: "Cesena" },
    date: new Date(Date.now() + WEEK_MS).toISOString().slice(0, 19),
  });
  const poster = { name: "poster.png", mimeType: "image/png", buffer: await buyer.screenshot() };
  const { eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } });
  await onboard(organizer);
  const data = { type: "Standard", price: 40, quantity: 10 };
  await api(organizer, "POST", `ticketing/events/${eventId}/ticket-types`, { data });
  await buyer.goto(`/en/events/${eventId}/tickets`);
  await buyer.getByRole("button", { name: "Continue to payment" }).click();
  await buyer.getByRole("button", { name: /^Pay 40/ }).click();
  await expect(buyer.getByRole("status").getByText("You're going!")).toBeVisible();
  return { eventId, orderId: /orders\/([^/]+)/.exec(buyer.url())?.[1] };
}

async function openSection(name: string): Promise<void> {
  await admin
    .getByRole("navigation", { name: "Administration" })
    .getByRole("link", { name })
    .click();
  await expect(admin.getByRole("heading", { level: 1 })).toHaveText(name);
}

async function expectAccessible(page: Page): Promise<void> {
  await waitUntilLoaded(page);
  expect.soft(await violations(page), page.url()).toEqual([]);
  expect.soft(await page.evaluate(horizontalOverflow), page.url()).toBe(0);
  expect.soft(await page.evaluate(clippedTexts), page.url()).toEqual([]);
}

test(
  "a fake event is reported, stopped, refunded and appealed",
  SMOKE,
  async ({ browser, page: visitor }) => {
    test.setTimeout(180_000);
    const organizer = await signUp(browser, "Organization", runId);
    const buyer = await signUp(browser, "Member", runId);
    const { eventId, orderId } = await sellTicket(organizer, buyer);
    const publicStatus = async () => (await visitor.request.get(`/api/events/${eventId}`)).status();
    const settlement = () => api(organizer, "GET", `ticketing/events/${eventId}/settlement`);
    const order = () => api(buyer, "GET", `ticketing/orders/${orderId}`);
    const dialog = admin.getByRole("dialog");

    await test.step("a visitor reports the event", async () => {
      await visitor.goto(`/en/events/${eventId}`);
      await visitor.getByRole("button", { name: "Report event" }).click();
      const form = visitor.getByRole("dialog");
      await form.getByLabel("Reason").selectOption("fraud");
      await form.getByLabel("Explanation").fill(REPORT);
      await form.getByLabel("Your name").fill("Ada Rossi");
      await form.getByLabel("Email").fill(`visitor-${runId}@example.com`);
      await form.getByRole("checkbox").check();
      await form.getByRole("button", { name: "Send report" }).click();
      await visitor.getByRole("link", { name: "View report" }).click();
      await expect(visitor.getByRole("main")).toContainText("Under review");
    });

    await test.step("the administrator sees the report and the snapshot", async () => {
      await admin.getByRole("button", { name: "Account" }).click();
      await admin.getByRole("link", { name: "Administration" }).click();
      await admin.getByRole("link", { name: TITLE }).click();
      const reports = admin.getByRole("region", { name: "Reports" });
      await expect(reports).toContainText(REPORT);
      await expect(reports.getByRole("figure")).toContainText(TITLE);
      await reports.getByRole("button", { name: "Show picture" }).click();
      await expect(reports.getByRole("img")).not.toHaveJSProperty("naturalWidth", 0);
    });

    await test.step("the administrator suspends the organization and holds its payouts", async () => {
      await admin.getByRole("button", { name: "New decision" }).click();
      const accountMeasures = dialog.getByRole("group", { name: "Entire account" });
      await accountMeasures.getByLabel("Suspend account").check();
      await accountMeasures.getByLabel("Hold payouts").check();
      await dialog.getByLabel("Duration").selectOption("30 days");
      await dialog.getByLabel("Reason").selectOption("fraud");
      await dialog.getByLabel("Clause or law").fill("Publishing events");
      await dialog.getByLabel("Facts").fill(FACTS);
      await dialog.getByRole("button", { name: "Apply measures" }).click();
      await expect.poll(publicStatus).toBe(404);
      await expect.poll(settlement).toMatchObject({ isOnHold: true });
      expect(await order()).toMatchObject({ status: { value: "COMPLETED" }, refunds: [] });
      await visitor.reload();
      await expect(visitor.getByRole("main")).toContainText("Action taken");
    });

    // The cancellation sends a second statement of reasons.
    const email = `organization-${runId}@example.com`;
    const statementLink = await mailedLink(organizer, email, /moderation\/decisions\//);

    await test.step("the administrator cancels the event, which refunds the buyer", async () => {
      await admin.getByRole("button", { name: "Cancel and refund" }).click();
      await dialog.getByLabel("Reason").selectOption("fraud");
      await dialog.getByLabel("Clause or law").fill("Section 4");
      await dialog.getByLabel("Facts").fill("The venue has no booking for this night.");
      await dialog.getByRole("button", { name: "Cancel and refund" }).click();
      await expect
        .poll(order)
        .toMatchObject({ refunded: { amount: 40 }, refunds: [{ state: "succeeded" }] });
      await admin
        .getByRole("region", { name: "Events" })
        .getByRole("link", { name: "Orders" })
        .click();
      await admin.getByRole("link", { name: TITLE }).click();
      const timeline = admin.getByRole("region", { name: "Timeline" }).getByRole("listitem");
      await expect(timeline).toContainText(["Tickets held", "Payment received", "Refund"]);
      await expect(timeline).toContainText(["Email queued"]);
    });

    await test.step("the organization receives the reasons and appeals", async () => {
      await organizer.goto(statementLink);
      await expect(organizer.getByText("Your account is suspended.").first()).toBeVisible();
      await expect(organizer.getByRole("main")).toContainText(FACTS);
      await expect(organizer.getByRole("main")).not.toContainText("Ada Rossi");
      await organizer.getByLabel("Why is the decision wrong?").fill(APPEAL);
      await organizer.getByRole("button", { name: "Send appeal" }).click();
      await expect(organizer.getByRole("heading", { name: "Your appeal" })).toBeVisible();
    });

    await test.step("the administrator reverses the decision", async () => {
      await openSection("Cases");
      await admin.getByRole("link", { name: TITLE }).click();
      await expect(admin.getByRole("region", { name: "Decisions" })).toContainText(APPEAL);
      const appealed = admin.getByRole("article").filter({ hasText: APPEAL });
      await appealed.getByRole("button", { name: "Reverse decision" }).click();
      await dialog.getByLabel("Explanation").fill("The venue has found the booking.");
      await dialog.getByRole("button", { name: "Reverse decision" }).click();
      await expect.poll(publicStatus).toBe(200);
      await expect.poll(settlement).not.toMatchObject({ isOnHold: true });
    });

    await test.step("the audit log shows each step", async () => {
      await openSection("Audit log");
      await admin.getByRole("searchbox").fill(eventId);
      await expect(admin.locator("tbody tr")).toHaveText([
        /Decision reversed.*marta\.admin/,
        new RegExp(`Decision appealed.*organization-${runId}`),
        /Event cancelled.*Fraud.*marta\.admin/,
        /Case decided.*Fraud.*marta\.admin/,
        /Report received/,
        /Event created/,
      ]);
    });

    await organizer.context().close();
    await buyer.context().close();
  },
);

test("an approval fails if the organization changes its details during the review", async ({
  browser,
}) => {
  const organizer = await signUp(browser, "Organization", `v${runId}`);
  const path = `ticketing/organizations/${(await session(organizer)).id}`;
  const details = { address: "Via Roma 1, Cesena", country: "IT", email: "office@example.com" };
  await api(organizer, "PUT", `${path}/seller`, { data: { ...details, legalName: "Brina Srl" } });
  await api(organizer, "POST", `${path}/seller/verification`);
  await admin.goto("/en/admin/verifications");
  const card = admin.getByRole("listitem").filter({ hasText: `v${runId}` });
  const confirmation = admin.getByRole("dialog").getByRole("button", { name: "Approve" });

  await card.getByRole("button", { name: "Approve" }).click();
  await api(organizer, "PUT", `${path}/seller`, { data: { ...details, legalName: "Rival Srl" } });
  // Returning to the tab refetches the list behind the open dialog.
  await admin.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
  await expect(card).toContainText("Rival Srl");
  await confirmation.click();
  await expect(admin.getByText("This record has changed.").first()).toBeVisible();

  await card.getByRole("button", { name: "Approve" }).click();
  await confirmation.click();
  await expect(card).toHaveCount(0);
  await expect(admin.getByRole("heading", { level: 1 })).toBeFocused();
  await expect
    .poll(() => api(organizer, "GET", `${path}/verification`))
    .toMatchObject({ isVerified: true });
  await organizer.context().close();
});

test("a case is opened from a search result and closed without action", async () => {
  const dialog = admin.getByRole("dialog");
  await admin.goto("/en/admin/search?query=alice95");
  await admin.getByRole("button", { name: "Open a case" }).click();
  await dialog.getByRole("button", { name: "Open a case" }).click();
  await admin.getByRole("button", { name: "New decision" }).click();
  await dialog.getByRole("button", { name: "Close without action" }).click();
  await expect(dialog.getByLabel("Facts")).toBeFocused();
  await dialog.getByLabel("Facts").fill(`No violation found (${runId}).`);
  await dialog.getByRole("button", { name: "Close without action" }).click();
  await expect(admin.getByRole("article").filter({ hasText: runId })).toContainText(
    "No action taken",
  );
});

test("the listed dead letters are replayed after confirmation", async () => {
  // A browser cannot cause a dead letter, so the first listing is simulated.
  const items = [{ messageId: "1", type: "user.updated", reason: "TimeoutError", key: "ada" }];
  await admin.route("**/queues/*/dead-letters", (route) => route.fulfill({ json: { items } }), {
    times: 1,
  });
  await admin.goto("/en/admin/health");
  await admin.getByRole("link", { name: /users_queue/ }).click();
  await expect(admin.getByText("TimeoutError")).toBeVisible();
  await expectAccessible(admin);
  await admin.getByRole("button", { name: "Replay messages" }).click();
  await admin.getByRole("dialog").getByRole("button", { name: "Replay messages" }).click();
  await expect(admin.getByText("0 messages replayed.").first()).toBeVisible();
  await expect(admin.getByText("This queue has no dead letters.")).toBeVisible();
});

test("the admin area requires the role and a second factor", async ({ page }) => {
  await signIn(page, "member");
  await page.goto("/en/admin");
  await expect(page).toHaveURL("/en/forbidden");

  // The demo has no administrator without a second factor, so simulate the token's claims.
  const claims = btoa(JSON.stringify({ realm_access: { roles: ["admin"] } }));
  const json = { ...(await session(page)), accessToken: `header.${claims}.signature` };
  await page.route("**/api/users/session", (route) => route.fulfill({ json }));
  await page.goto("/en/admin");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(
    "Two-factor authentication required",
  );
  await expectAccessible(page);
});

for (const [width, colorScheme] of [
  [360, "dark"],
  [1440, "light"],
] as const) {
  test(`every admin page is accessible at ${width} px in the ${colorScheme} theme`, async () => {
    test.setTimeout(240_000);
    // In a shorter window, the fixed tab bar can cover part of a link, which axe reports as too small.
    await admin.setViewportSize({ width, height: 12_000 });
    await admin.emulateMedia({ colorScheme });
    const first = async (path: string) => (await api(admin, "GET", path)).items[0];
    const { eventId } = (await first("ticketing/admin/payouts?payoutState=sent")).settlement;
    const order = await first(`ticketing/admin/orders?q=${eventId}`);
    const decidedCase = await first("users/admin/cases?status=decided&targetType=event");
    const paths = [
      "",
      "/search",
      "/search?of=organizations&query=sunset",
      "/search?of=events",
      `/search?of=orders&query=${eventId}`,
      `/orders/${order.id}`,
      "/verifications",
      "/payouts",
      "/health",
      "/dead-letters/users_queue",
      "/audit-log",
      `/cases/${decidedCase.id}`,
    ];
    for (const path of paths) {
      await admin.goto(`/en/admin${path}`);
      await expectAccessible(admin);
      await expect.soft(admin.getByRole("main").getByRole("alert"), path).toHaveCount(0);
    }
    await admin.getByRole("button", { name: "New decision" }).click();
    await admin.getByRole("dialog").getByLabel("Suspend account").check();
    await expectAccessible(admin);
  });
}
