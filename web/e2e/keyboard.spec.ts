/** Runs the main user journeys with the keyboard only, without clicks or programmatic focus. */
import { expect, test, type Page } from "@playwright/test";
import { locators, tabTo, typeInto, activate } from "./kit/keyboard";
import { visit } from "./kit/pages";
import { signUp } from "./kit/accounts";

const runId = `k${Date.now().toString(36)}`;
const TITLE = `Tastiera ${runId}`;

test.describe.configure({ mode: "serial" });
test.setTimeout(120_000);

let organization: Page;
let member: Page;

test.beforeAll(async ({ browser }) => {
  organization = await signUp(browser, "Organization", runId);
  member = await signUp(browser, "Member", runId);
});

test("an organization publishes an event by keyboard", async () => {
  const { button, field, heading, link } = locators(organization);
  const saved = organization.getByText("Saved", { exact: true });
  await activate(link("Begin a draft"));
  await typeInto(field("Title"), TITLE);
  await expect(saved).toBeVisible();
  await tabTo(field("Poster"));
  const poster = { name: "a.png", mimeType: "image/png", buffer: await organization.screenshot() };
  const chooser = organization.waitForEvent("filechooser");
  await organization.keyboard.press("Space");
  await (await chooser).setFiles(poster);
  await activate(button("Use this part"));
  await expect(organization.getByRole("dialog")).toBeHidden();
  // These values work with either day/month order, and with a 12-hour or 24-hour clock.
  await typeInto(field("Date"), `0101${new Date().getFullYear() + 1}`);
  await typeInto(field("Begins at"), "1000p");
  await typeInto(field("Name of the place"), "Teatro Verdi");
  await typeInto(field("City"), "Cesena");
  await activate(button("Add a ticket"));
  await typeInto(organization.getByLabel("Price in"), "15.50");
  await typeInto(field("How many"), "20");
  await expect(saved).toBeVisible();
  await activate(button("Publish"));
  await expect(heading(TITLE)).toBeVisible();
});

test("a member finds an event, likes it and buys tickets by keyboard", async () => {
  const { button, heading, link } = locators(member);
  await activate(link("Not now"));
  await typeInto(member.getByRole("searchbox"), runId);
  await member.keyboard.press("Enter");
  await activate(link(TITLE));
  await expect(heading(TITLE)).toBeFocused();
  await tabTo(button(`Like ${TITLE}`));
  await member.keyboard.press("Space");
  await expect(button(`Like ${TITLE}`)).toHaveAttribute("aria-pressed", "true");
  await activate(link("Get tickets"));
  await activate(button("One more"));
  await activate(button("Go to payment"));
  await activate(button(/^Pay \d/));
  await expect(member.getByRole("status").getByText("The tickets are yours")).toBeVisible({
    timeout: 30_000,
  });
  await activate(button("Show"));
  await expect(member.getByRole("img", { name: "Code for the door" })).toBeVisible();
  await member.keyboard.press("Escape");
  await expect(button("Show")).toBeFocused();
});

test("a member and an organization exchange messages by keyboard", async () => {
  await activate(locators(member).link(TITLE));
  await activate(locators(member).link("Ask a question"));
  await typeInto(member.getByLabel(/^Write to/), "Is there a cloakroom?");
  await member.keyboard.press("Enter");
  await activate(locators(organization).link("Chat"));
  await activate(locators(organization).link(`member-${runId}`));
  await typeInto(organization.getByLabel(/^Write to/), "There is.");
  await organization.keyboard.press("Enter");
  await expect(member.getByText("There is.")).toBeVisible();
});

test("a member writes and deletes a review by keyboard", async ({ page }) => {
  await visit(page, "member", "tickets");
  // The member's first demo event has already started, so it can be reviewed.
  await activate(page.getByRole("heading", { level: 3 }).getByRole("link").first());
  const ownReview = page.getByRole("region", { name: "Your review" });
  await tabTo(ownReview.getByRole("radio").first());
  await page.keyboard.press("Space");
  await typeInto(ownReview.getByLabel("In a few words"), `Bella ${runId}`);
  await activate(ownReview.getByRole("button", { name: "Publish review" }));
  await expect(ownReview.getByText(`Bella ${runId}`)).toBeVisible();
  await activate(ownReview.getByRole("button", { name: "Delete" }));
  await activate(page.getByRole("dialog").getByRole("button", { name: "Delete" }));
  await expect(ownReview.getByRole("button", { name: "Publish review" })).toBeVisible();
});
