/** The same journeys by keyboard alone: no step uses a mouse, or a short way into a field. */
import { expect, test, type Page } from "@playwright/test";
import { parts, tabTo, type, use } from "./kit/keyboard";
import { visit } from "./kit/pages";
import { newcomer } from "./kit/people";

const mark = `k${Date.now().toString(36)}`;
const TITLE = `Tastiera ${mark}`;

test.describe.configure({ mode: "serial" });
test.setTimeout(120_000);

let organization: Page;
let member: Page;

test.beforeAll(async ({ browser }) => {
  organization = await newcomer(browser, "Organization", mark);
  member = await newcomer(browser, "Member", mark);
});

test("publishing an event", async () => {
  const { button, field, heading, link } = parts(organization);
  const saved = organization.getByText("Saved", { exact: true });
  await use(link("Begin a draft"));
  await type(field("Title"), TITLE);
  await expect(saved).toBeVisible();
  await tabTo(field("Poster"));
  const poster = { name: "a.png", mimeType: "image/png", buffer: await organization.screenshot() };
  const chooser = organization.waitForEvent("filechooser");
  await organization.keyboard.press("Space");
  await (await chooser).setFiles(poster);
  await use(button("Use this part"));
  await expect(organization.getByRole("dialog")).toBeHidden();
  // Whether day or month, and 24 or 12 hours, come first is up to the browser: these fit both.
  await type(field("Date"), `0101${new Date().getFullYear() + 1}`);
  await type(field("Begins at"), "1000p");
  await type(field("Name of the place"), "Teatro Verdi");
  await type(field("City"), "Cesena");
  await use(button("Add a ticket"));
  await type(organization.getByLabel("Price in"), "15.50");
  await type(field("How many"), "20");
  await expect(saved).toBeVisible();
  await use(button("Publish"));
  await expect(heading(TITLE)).toBeVisible();
});

test("finding a night, liking it, and paying for it", async () => {
  const { button, heading, link } = parts(member);
  await use(link("Not now"));
  await type(member.getByRole("searchbox"), mark);
  await member.keyboard.press("Enter");
  await use(link(TITLE));
  await expect(heading(TITLE)).toBeFocused();
  await tabTo(button(`Like ${TITLE}`));
  await member.keyboard.press("Space");
  await expect(button(`Like ${TITLE}`)).toHaveAttribute("aria-pressed", "true");
  await use(link("Get tickets"));
  await use(button("One more"));
  await use(button("Go to payment"));
  await use(button(/^Pay \d/));
  await expect(member.getByRole("status").getByText("The tickets are yours")).toBeVisible({
    timeout: 30_000,
  });
  await use(button("Show"));
  await expect(member.getByRole("img", { name: "Code for the door" })).toBeVisible();
  await member.keyboard.press("Escape");
  await expect(button("Show")).toBeFocused();
});

test("asking, and being answered", async () => {
  await use(parts(member).link(TITLE));
  await use(parts(member).link("Ask a question"));
  await type(member.getByLabel(/^Write to/), "Is there a cloakroom?");
  await member.keyboard.press("Enter");
  await use(parts(organization).link("Chat"));
  await use(parts(organization).link(`member-${mark}`));
  await type(organization.getByLabel(/^Write to/), "There is.");
  await organization.keyboard.press("Enter");
  await expect(member.getByText("There is.")).toBeVisible();
});

test("reviewing a night, and taking the review back", async ({ page }) => {
  await visit(page, "member", "tickets");
  // The demo's first night is on, and can be reviewed since it began.
  await use(page.getByRole("heading", { level: 3 }).getByRole("link").first());
  const own = page.getByRole("region", { name: "Your review" });
  await tabTo(own.getByRole("radio").first());
  await page.keyboard.press("Space");
  await type(own.getByLabel("In a few words"), `Bella ${mark}`);
  await use(own.getByRole("button", { name: "Publish review" }));
  await expect(own.getByText(`Bella ${mark}`)).toBeVisible();
  await use(own.getByRole("button", { name: "Delete" }));
  await use(page.getByRole("dialog").getByRole("button", { name: "Delete" }));
  await expect(own.getByRole("button", { name: "Publish review" })).toBeVisible();
});
