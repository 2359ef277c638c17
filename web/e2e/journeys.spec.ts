/**
 * The main user journeys with new accounts: an organization publishes an event and a member
 * attends.
 */
import { expect, test, type Page } from "@playwright/test";
import { waitUntilLoaded } from "./kit/pages";
import { signUp, PASSWORD } from "./kit/accounts";
import { onboard } from "./kit/payouts";

const runId = Date.now().toString(36);
const TITLE = `Notte ${runId}`;

// CI selects these tests by their tag.
const SMOKE = { tag: "@smoke" };

test.describe.configure({ mode: "serial" });
test.setTimeout(120_000);

let organization: Page;
let member: Page;
let eventPath = "";

test.beforeAll(async ({ browser }) => {
  organization = await signUp(browser, "Organization", runId);
  await onboard(organization);
  member = await signUp(browser, "Member", runId);
});

/** Lets the next `times` matching writes reach the server, but drops their responses. */
function dropResponses(page: Page, urlPattern: string, times = 1) {
  return page.route(urlPattern, async (route) => {
    if (route.request().method() === "GET" || !times) return route.fallback();
    times -= 1;
    const response = await route.fetch();
    if (response.status() === 403) {
      times += 1; // The app repeats the request after step-up.
      return route.fulfill({ response });
    }
    await route.abort();
  });
}

test("an organization publishes its first event", SMOKE, async () => {
  await organization.getByRole("link", { name: "Create your first event" }).click();
  await dropResponses(organization, "**/api/events/");
  await organization.getByLabel("Title").fill(TITLE);
  await expect(organization.getByRole("main").getByText("Couldn't save. Retrying…")).toBeVisible();
  await expect(organization.getByRole("main").getByText("Saved", { exact: true })).toBeVisible();
  await organization.getByLabel("Flyer", { exact: true }).setInputFiles({
    name: "poster.png",
    mimeType: "image/png",
    buffer: await organization.screenshot(),
  });
  await expect(organization.locator("#event-poster img")).toBeVisible();
  eventPath = `/en/events/${new URL(organization.url()).searchParams.get("draft")}`;
  // Check-in opens 12 hours before the start.
  const soon = new Date(Date.now() + 6 * 3_600_000);
  const [day = "", time = ""] = soon.toLocaleString("sv", { timeZone: "Europe/Rome" }).split(" ");
  await organization.getByLabel("Date", { exact: true }).fill(day);
  await organization.getByLabel("Start time").fill(time.slice(0, 5));
  await organization.getByLabel("Venue name").fill("Teatro Brina");
  await organization.getByLabel("City").fill("Cesena");
  await organization.getByRole("button", { name: "Add ticket type" }).click();
  await organization.getByLabel("Price (").fill("15.50");
  await organization.getByLabel("Quantity").fill("2");
  await expect(organization.getByRole("main").getByText("Saved", { exact: true })).toBeVisible();
  await organization.getByRole("button", { name: "Publish", exact: true }).click();
  await organization.getByRole("link", { name: "View event", exact: true }).click();
  await expect(organization.getByRole("heading", { name: TITLE, level: 1 })).toBeVisible();
  await expect(organization).toHaveURL(new RegExp(`/events/notte-${runId}-`));
});

test("a member finds the event, likes it and follows its organizer", SMOKE, async () => {
  await member.getByRole("link", { name: "Skip for now" }).click();
  await member.getByRole("searchbox").fill(runId);
  await member.getByRole("searchbox").press("Enter");
  await member.getByRole("link", { name: TITLE }).click();
  await expect(member.getByRole("heading", { name: TITLE, level: 1 })).toBeVisible();
  const like = member.getByRole("button", { name: `Like ${TITLE}` });
  await like.click();
  await expect(like).toHaveAttribute("aria-pressed", "true");
  await member.getByRole("link", { name: `organization-${runId}` }).click();
  await expect(member).toHaveURL(`/en/users/@organization-${runId}`);
  await member.getByRole("button", { name: "Follow", exact: true }).click();
  await expect(member.getByRole("button", { name: "1 follower" })).toBeVisible();
});

test(
  "changing the quantity replaces the ticket hold, and the member can release the hold",
  SMOKE,
  async () => {
    await member.goto(`${eventPath}/tickets`);
    // Only two tickets exist, so the second checkout succeeds only if the first hold is released.
    for (const [change, price] of Object.entries({
      "Add one": /^Pay 31/,
      "Remove one": /^Pay 15/,
    })) {
      await member.getByRole("button", { name: change }).click();
      await member.getByRole("button", { name: "Continue to payment" }).click();
      await expect(member.getByRole("button", { name: price })).toBeVisible();
      await member.goBack();
    }
    const cart = member.waitForResponse("**/carts");
    await member.getByRole("button", { name: "Cancel reservation" }).click();
    await expect(member.getByText("Payment cancelled.")).toBeVisible();
    // The open checkout holds the selection in a cart, which only a link within the app releases.
    expect((await cart).ok()).toBe(true);
    const release = member.waitForResponse("**/cancellation");
    await member.getByRole("link", { name: "Explore", exact: true }).first().click();
    expect((await release).ok()).toBe(true);
  },
);

test("a member pays after a declined payment and receives a QR code", SMOKE, async () => {
  await member.goto(eventPath);
  await member.getByRole("button", { name: "Add one" }).click();
  await member.getByRole("link", { name: "Get tickets" }).first().click();
  await member.getByRole("button", { name: "Continue to payment" }).click();
  await member.getByRole("button", { name: /decline/i }).click();
  const secondTab = await member.context().newPage();
  await secondTab.goto(eventPath);
  // The member's own hold has sold out the event.
  await expect(secondTab.getByRole("link", { name: "Complete payment" })).toBeVisible();
  await secondTab.getByRole("link", { name: "Tickets", exact: true }).first().click();
  await waitUntilLoaded(secondTab);
  await organization.goto("/en/organizer/attendees");
  await waitUntilLoaded(organization);
  const guest = organization
    .getByRole("region", { name: /^Attendees/ })
    .getByText(`member-${runId}`)
    .first();
  await expect(guest).toBeHidden();
  await member.getByRole("button", { name: /^Pay \d/ }).click();
  await expect(member.getByRole("status").getByText("You're going!")).toBeVisible({
    timeout: 30_000,
  });
  await expect(secondTab.getByRole("button", { name: "Show ticket" }).first()).toBeVisible();
  await secondTab.close();
  await expect(guest).toBeVisible({ timeout: 30_000 });
  await member.getByRole("button", { name: "Open ticket" }).first().click();
  await expect(
    member.getByRole("dialog").getByRole("img", { name: "Ticket QR code" }),
  ).toBeVisible();
});

test("chat messages and presence update in real time for both participants", SMOKE, async () => {
  await member.goto(eventPath);
  await member.getByRole("link", { name: "Contact organizer" }).click();
  await member.getByLabel(/^Message /).fill("Is there a cloakroom?");
  await member.keyboard.press("Enter");
  await organization.getByRole("link", { name: "Chat" }).first().click();
  await organization.getByRole("link", { name: `@member-${runId}` }).click();
  await organization.getByLabel(/^Message /).fill("There is, for two euros.");
  await organization.keyboard.press("Enter");
  await expect(member.getByRole("article").getByText("There is, for two euros.")).toBeVisible();
  await expect(organization.getByText("Online", { exact: true })).toBeVisible();
  await member.goto("about:blank");
  await expect(organization.getByText("Offline", { exact: true })).toBeVisible();
  await member.goto("/");
  await expect(organization.getByText("Online", { exact: true })).toBeVisible();
});

test("a failed message edit shows an error and can be retried", SMOKE, async () => {
  const field = organization.getByRole("textbox", { name: "Edit message" });
  await organization.route("**/api/chat/**", (route) => route.abort());
  await organization.getByLabel("Edit message").click();
  await organization.getByRole("button", { name: "Edit", exact: true }).click();
  await field.fill("There is, for free.");
  await organization.getByRole("button", { name: "Save" }).click();
  await expect(organization.getByText(/^Couldn't save your changes/).first()).toBeVisible();
  await organization.unroute("**/api/chat/**");
  await organization.getByRole("button", { name: "Save" }).click();
  await expect(organization.locator("article").getByText("Edited")).toBeVisible();
});

test("check-in admits a ticket exactly once even when responses are lost", SMOKE, async () => {
  const tickets = await member.evaluate(async () => {
    const session = await (await fetch("/api/users/session", { method: "PUT" })).json();
    const headers = { Authorization: `Bearer ${session.accessToken}` };
    return (await fetch(`/api/ticketing/users/${session.id}/tickets`, { headers })).json();
  });
  const code = new URL(tickets.items[0].code);
  await dropResponses(organization, "**/admission", 2);
  await organization.goto(code.pathname + code.search);
  await expect(organization.getByRole("button", { name: "Try again" })).toBeVisible();
  // Reloading simulates scanning the code again with the phone's camera app.
  await organization.reload();
  await organization.getByRole("button", { name: "Try again" }).click();
  await expect(organization.getByRole("heading", { name: "Checked in" })).toBeVisible();
  await expect(organization.getByRole("status").getByText(/^Checked in/)).toBeAttached();
  const secondTab = await organization.context().newPage();
  await secondTab.goto(code.pathname + code.search);
  await expect(secondTab.getByRole("heading", { name: "Already scanned" })).toBeVisible();
  await organization.getByRole("button", { name: "Undo check-in" }).click();
  await expect(organization.getByText("Check-in undone.").first()).toBeVisible();
  await secondTab.reload();
  await expect(secondTab.getByRole("heading", { name: "Checked in" })).toBeVisible();
});

test("a preference shows its stored value after the save response is lost", SMOKE, async () => {
  await member.goto("/en/notifications");
  await member.getByRole("link", { name: "Notification settings" }).click();
  const checkbox = member.getByRole("checkbox", { name: /^Cancelled events/ }).last();
  const checked = !(await checkbox.isChecked());
  await dropResponses(member, "**/notifications/preferences");
  await checkbox.click();
  await expect(member.getByText(/^Couldn't save your changes/).first()).toBeVisible();
  await expect(checkbox).toBeChecked({ checked });
});

test("changing the password warns that the calendar feed URL stays valid", SMOKE, async () => {
  await member.goto("/en/settings/preferences");
  await member.getByRole("button", { name: "Create link" }).click();
  // The text appears twice: in the toast and in the screen reader announcement.
  await expect(member.getByText("Calendar link created.").first()).toBeVisible();
  await member.goto("/en/settings/security");
  await member.getByLabel("Current password", { exact: true }).fill(PASSWORD);
  await member.getByLabel("New password", { exact: true }).fill(`${PASSWORD}2`);
  await member.getByRole("button", { name: "Change password" }).click();
  await expect(member.getByText("Your calendar link is still active").first()).toBeVisible();
});

test("signing out in one tab clears personal data in other tabs", SMOKE, async () => {
  const secondTab = await member.context().newPage();
  await secondTab.goto("/en/tickets");
  await expect(secondTab.getByText(TITLE)).toBeVisible();
  await member.getByRole("button", { name: "Your account" }).click();
  await member.getByRole("button", { name: "Sign out" }).click();
  await expect(secondTab.getByText(TITLE)).toBeHidden();
  await expect(secondTab.getByRole("link", { name: "Sign in" }).first()).toBeVisible();
});

test("an event is cancelled even when the cancellation response is lost", SMOKE, async () => {
  await organization.goto(`${eventPath}/edit`);
  await organization.getByRole("button", { name: "Cancel event" }).click();
  await dropResponses(organization, "**/*ifStatus=PUBLISHED");
  await organization.getByRole("dialog").getByRole("button", { name: "Cancel event" }).click();
  await expect(organization.getByText(/couldn't confirm the cancellation/).first()).toBeVisible();
  await expect(organization.getByRole("button", { name: "Keep event" })).toBeHidden();
  await organization.reload();
  await expect(organization.getByText("This event has been cancelled.")).toBeVisible();
});
