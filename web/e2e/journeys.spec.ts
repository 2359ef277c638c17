/** What people come for, from nothing: an organization publishes, a member goes. */
import { expect, test, type Page } from "@playwright/test";
import { settled } from "./kit/pages";
import { newcomer, PASSWORD } from "./kit/people";

const mark = Date.now().toString(36);
const TITLE = `Notte ${mark}`;

/** Returns the day in a week, as a date field takes it. */

// CI selects these tests by their tag.
const SMOKE = { tag: "@smoke" };

test.describe.configure({ mode: "serial" });
test.setTimeout(120_000);

let organization: Page;
let member: Page;
let eventPath = "";

test.beforeAll(async ({ browser }) => {
  organization = await newcomer(browser, "Organization", mark);
  member = await newcomer(browser, "Member", mark);
});

/** Has the next changes at an address take effect, and their answers get lost. */
function loseAnswers(page: Page, address: string, times = 1) {
  return page.route(address, async (route) => {
    if (route.request().method() === "GET" || !times) return route.fallback();
    times -= 1;
    await route.fetch();
    await route.abort();
  });
}

test("an organization publishes its first event", SMOKE, async () => {
  await organization.getByRole("link", { name: "Begin a draft" }).click();
  await loseAnswers(organization, "**/api/events/");
  await organization.getByLabel("Title").fill(TITLE);
  await expect(organization.getByRole("main").getByText("Not saved, trying again")).toBeVisible();
  await expect(organization.getByRole("main").getByText("Saved", { exact: true })).toBeVisible();
  await organization.getByLabel("Poster", { exact: true }).setInputFiles({
    name: "poster.png",
    mimeType: "image/png",
    buffer: await organization.screenshot(),
  });
  await organization.getByRole("button", { name: "Use this part" }).click();
  // The dialog stays until the picture is encoded, and what is behind it takes no text.
  await expect(organization.getByRole("dialog")).toBeHidden();
  // Check-in opens 12 hours before the start.
  const soon = new Date(Date.now() + 6 * 3_600_000);
  const [day = "", time = ""] = soon.toLocaleString("sv", { timeZone: "Europe/Rome" }).split(" ");
  await organization.getByLabel("Date", { exact: true }).fill(day);
  await organization.getByLabel("Begins at").fill(time.slice(0, 5));
  await organization.getByLabel("Name of the place").fill("Teatro Verdi");
  await organization.getByLabel("City").fill("Cesena");
  await organization.getByRole("button", { name: "Add a ticket" }).click();
  await organization.getByLabel("Price in").fill("15.50");
  await organization.getByLabel("How many").fill("2");
  await expect(organization.getByRole("main").getByText("Saved", { exact: true })).toBeVisible();
  await organization.getByRole("button", { name: "Publish" }).click();
  await expect(organization.getByRole("heading", { name: TITLE, level: 1 })).toBeVisible();
  eventPath = new URL(organization.url()).pathname;
});

test("a member finds it, likes it and follows who makes it", SMOKE, async () => {
  await member.getByRole("link", { name: "Not now" }).click();
  await member.getByRole("searchbox").fill(mark);
  await member.getByRole("searchbox").press("Enter");
  await member.getByRole("link", { name: TITLE }).click();
  await expect(member.getByRole("heading", { name: TITLE, level: 1 })).toBeVisible();
  const like = member.getByRole("button", { name: `Like ${TITLE}` });
  await like.click();
  await expect(like).toHaveAttribute("aria-pressed", "true");
  await member.getByRole("link", { name: `organization-${mark}` }).click();
  await member.getByRole("button", { name: "Follow", exact: true }).click();
  await expect(member.getByRole("button", { name: "1 follower" })).toBeVisible();
});

test(
  "a member who goes back and chooses anew holds only those, and can give them up",
  SMOKE,
  async () => {
    await member.goto(`${eventPath}/tickets`);
    // There are two: three could not be held.
    for (const [change, price] of Object.entries({
      "One more": /^Pay 31/,
      "One less": /^Pay 15/,
    })) {
      await member.getByRole("button", { name: change }).click();
      await member.getByRole("button", { name: "Go to payment" }).click();
      await expect(member.getByRole("button", { name: price })).toBeVisible();
      await member.goBack();
    }
    await member.getByRole("button", { name: "Give them up" }).click();
    await expect(member.getByText("You did not pay, and nothing was charged.")).toBeVisible();
  },
);

test("a member declines once, comes back, pays, and has a code", SMOKE, async () => {
  await member.goto(eventPath);
  await member.getByRole("link", { name: "Get tickets" }).first().click();
  await member.getByRole("button", { name: "One more" }).click();
  await member.getByRole("button", { name: "Go to payment" }).click();
  await member.getByRole("button", { name: /decline/i }).click();
  const another = await member.context().newPage();
  await another.goto(eventPath);
  // It is sold out, by the member's own hold.
  await expect(another.getByRole("link", { name: "Continue to payment" })).toBeVisible();
  await another.getByRole("link", { name: "Tickets", exact: true }).first().click();
  await settled(another);
  await organization.goto(`${eventPath}/sales`);
  await settled(organization);
  const guest = organization
    .getByRole("region", { name: /^Guest/ })
    .getByText(`member-${mark}`)
    .first();
  await expect(guest).toBeHidden();
  await member.getByRole("button", { name: /^Pay \d/ }).click();
  await expect(member.getByRole("status").getByText("The tickets are yours")).toBeVisible({
    timeout: 30_000,
  });
  await expect(another.getByRole("button", { name: "Show" }).first()).toBeVisible();
  await another.close();
  await expect(guest).toBeVisible({ timeout: 30_000 });
  await member.getByRole("button", { name: "Show" }).first().click();
  await expect(member.getByRole("img", { name: "Code for the door" })).toBeVisible();
});

test("a member asks, and the organization answers, both live", SMOKE, async () => {
  await member.goto(eventPath);
  await member.getByRole("link", { name: "Ask a question" }).click();
  await member.getByLabel(/^Write to/).fill("Is there a cloakroom?");
  await member.keyboard.press("Enter");
  await organization.getByRole("link", { name: "Chat" }).first().click();
  await organization.getByRole("link", { name: `@member-${mark}` }).click();
  await organization.getByLabel(/^Write to/).fill("There is, for two euros.");
  await organization.keyboard.press("Enter");
  await expect(member.getByText("There is, for two euros.")).toBeVisible();
  await expect(organization.getByText("Here now", { exact: true })).toBeVisible();
  await member.goto("about:blank");
  await expect(organization.getByText("Not here now", { exact: true })).toBeVisible();
  await member.goto("/");
  await expect(organization.getByText("Here now", { exact: true })).toBeVisible();
});

test("a change of a message that was not saved is not shown as made", SMOKE, async () => {
  const field = organization.getByRole("textbox", { name: "Change this message" });
  await organization.route("**/api/chat/**", (route) => route.abort());
  await organization.getByLabel("Change this message").click();
  await organization.getByRole("button", { name: "Edit" }).click();
  await field.fill("There is, for free.");
  await organization.getByRole("button", { name: "Save" }).click();
  await expect(organization.getByText(/^That could not be saved/).first()).toBeVisible();
  await organization.unroute("**/api/chat/**");
  await organization.getByRole("button", { name: "Save" }).click();
  await expect(organization.locator("article").getByText("Changed")).toBeVisible();
});

test("the door lets a ticket in once, on a bad line too", SMOKE, async () => {
  const answer = await member.evaluate(async () => {
    const session = await (await fetch("/api/users/session", { method: "PUT" })).json();
    const headers = { Authorization: `Bearer ${session.accessToken}` };
    return (await fetch(`/api/ticketing/users/${session.id}/tickets`, { headers })).json();
  });
  const code = new URL(answer.items[0].code);
  await loseAnswers(organization, "**/admission", 2);
  await organization.goto(code.pathname + code.search);
  await expect(organization.getByRole("button", { name: "Try again" })).toBeVisible();
  // As when a phone's camera reads the code once more.
  await organization.reload();
  await organization.getByRole("button", { name: "Try again" }).click();
  await expect(organization.getByRole("heading", { name: "Come in" })).toBeVisible();
  await expect(organization.getByRole("status").getByText(/^Come in/)).toBeAttached();
  const another = await organization.context().newPage();
  await another.goto(code.pathname + code.search);
  await expect(another.getByRole("heading", { name: "Already in" })).toBeVisible();
  await organization.getByRole("button", { name: "Undo check-in" }).click();
  await expect(organization.getByText("The ticket can be used again.").first()).toBeVisible();
  await another.reload();
  await expect(another.getByRole("heading", { name: "Come in" })).toBeVisible();
});

test("a preference whose answer was lost is shown as it is stored", SMOKE, async () => {
  await member.goto("/en/notifications");
  await member.getByRole("button", { name: "What reaches you" }).click();
  const box = member.getByRole("checkbox", { name: /^Cancelled events/ }).last();
  const checked = !(await box.isChecked());
  await loseAnswers(member, "**/notifications/preferences");
  await box.click();
  await expect(member.getByText(/^That could not be saved/).first()).toBeVisible();
  await expect(box).toBeChecked({ checked });
});

test("a new password says that the calendar's address stays as it is", SMOKE, async () => {
  await member.goto("/en/settings");
  await member.getByRole("button", { name: "Make an address" }).click();
  // It is shown, and told to screen readers.
  await expect(member.getByText("The new address works now.").first()).toBeVisible();
  await member.getByLabel("Current password", { exact: true }).fill(PASSWORD);
  await member.getByLabel("New password", { exact: true }).fill(`${PASSWORD}2`);
  await member.getByRole("button", { name: "Change the password" }).click();
  await expect(member.getByText("Your calendar's address still works").first()).toBeVisible();
});

test("signing out in one tab leaves nothing in the other", SMOKE, async () => {
  const other = await member.context().newPage();
  await other.goto("/en/tickets");
  await expect(other.getByText(TITLE)).toBeVisible();
  await member.getByRole("button", { name: "Your account" }).click();
  await member.getByRole("button", { name: "Sign out" }).click();
  await expect(other.getByText(TITLE)).toBeHidden();
  await expect(other.getByRole("link", { name: "Sign in" }).first()).toBeVisible();
});

test("a cancellation whose answer was lost still leads to the refund", SMOKE, async () => {
  await organization.goto(`${eventPath}/edit`);
  await organization.getByRole("button", { name: "Cancel event" }).click();
  await loseAnswers(organization, "**/*ifStatus=PUBLISHED");
  await organization.getByRole("dialog").getByRole("button", { name: "Cancel event" }).click();
  await expect(organization.getByText(/may be cancelled already/).first()).toBeVisible();
  await expect(organization.getByRole("button", { name: "Keep it" })).toBeHidden();
  await organization.reload();
  await expect(organization.getByText("This event was cancelled.")).toBeVisible();
});
