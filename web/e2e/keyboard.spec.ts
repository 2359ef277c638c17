/** Runs the main user journeys with the keyboard only, without clicks or programmatic focus. */
import { expect, test, type Page } from "@playwright/test";
import { locators, tabTo, typeInto, activate } from "./kit/keyboard";
import { visit } from "./kit/pages";
import { signUp } from "./kit/accounts";
import { onboard } from "./kit/payouts";

const runId = `k${Date.now().toString(36)}`;
const TITLE = `Tastiera ${runId}`;

test.describe.configure({ mode: "serial" });
test.setTimeout(120_000);

let organization: Page;
let member: Page;

test.beforeAll(async ({ browser }) => {
  organization = await signUp(browser, "Organization", runId);
  await onboard(organization);
  member = await signUp(browser, "Member", runId);
});

test("an organization publishes an event by keyboard", async () => {
  const { button, field, heading, link } = locators(organization);
  const saved = organization.getByText("Saved", { exact: true });
  await activate(link("Create your first event"));
  await typeInto(field("Title"), TITLE);
  await expect(saved).toBeVisible();
  const poster = { name: "a.png", mimeType: "image/png", buffer: await organization.screenshot() };
  // Playwright starts to intercept the dialog asynchronously, so an immediate key press can miss it.
  const chooser = organization.waitForEvent("filechooser");
  await tabTo(field("Flyer"));
  await organization.keyboard.press("Space");
  await (await chooser).setFiles(poster);
  await expect(organization.locator("#event-poster img")).toBeVisible();
  // These values work with either day/month order, and with a 12-hour or 24-hour clock.
  await typeInto(field("Date"), `0101${new Date().getFullYear() + 1}`);
  await typeInto(field("Start time"), "1000p");
  await typeInto(field("Venue name"), "Teatro Brina");
  await typeInto(field("City"), "Cesena");
  await activate(button("Add ticket type"));
  await typeInto(organization.getByLabel("Price ("), "15.50");
  await typeInto(field("Quantity"), "20");
  await expect(saved).toBeVisible();
  await activate(button("Publish"));
  await expect(heading("Share your event")).toBeFocused();
  await activate(link("View event"));
  await expect(heading(TITLE)).toBeVisible();
});

test("a member finds an event, likes it and buys tickets by keyboard", async () => {
  const { button, heading, link } = locators(member);
  await activate(link("Skip for now"));
  await typeInto(member.getByRole("searchbox"), runId);
  await member.keyboard.press("Enter");
  await activate(link(TITLE));
  await expect(heading(TITLE)).toBeFocused();
  await tabTo(button(`Like ${TITLE}`));
  await member.keyboard.press("Space");
  await expect(button(`Like ${TITLE}`)).toHaveAttribute("aria-pressed", "true");
  await activate(button("Add one"));
  await activate(link("Get tickets"));
  await activate(button("Continue to payment"));
  await activate(button(/^Pay \d/));
  await expect(member.getByRole("status").getByText("You're going!")).toBeVisible({
    timeout: 30_000,
  });
  await activate(button("Open ticket"));
  await expect(
    member.getByRole("dialog").getByRole("img", { name: "Ticket QR code" }),
  ).toBeVisible();
  await member.keyboard.press("Escape");
  await expect(button("Open ticket")).toBeFocused();
});

test("a member and an organization exchange messages by keyboard", async () => {
  await activate(locators(member).link(TITLE));
  await activate(locators(member).link("Contact organizer"));
  await typeInto(member.getByLabel(/^Message /), "Is there a cloakroom?");
  await member.keyboard.press("Enter");
  await activate(locators(organization).link("Chat"));
  await activate(locators(organization).link(`member-${runId}`));
  await typeInto(organization.getByLabel(/^Message /), "There is.");
  await organization.keyboard.press("Enter");
  await expect(member.getByRole("article").getByText("There is.")).toBeVisible();
});

test("a member writes and deletes a review by keyboard", async ({ page }) => {
  // The demo member attended this past event and has not reviewed it.
  const response = await page.request.get("/api/events/search?status=COMPLETED&title=Pompelmo");
  await visit(page, "member", `events/${(await response.json()).items[0].eventId}`);
  const ownReview = page.getByRole("region", { name: "Your review" });
  await tabTo(ownReview.getByRole("radio").first());
  await page.keyboard.press("Space");
  await typeInto(ownReview.getByLabel("Review title"), `Bella ${runId}`);
  await activate(ownReview.getByRole("button", { name: "Post review" }));
  await expect(ownReview.getByText(`Bella ${runId}`)).toBeVisible();
  await activate(ownReview.getByRole("button", { name: "Delete" }));
  await activate(page.getByRole("dialog").getByRole("button", { name: "Delete" }));
  await expect(ownReview.getByRole("button", { name: "Post review" })).toBeVisible();
});
