/** Follows a new organizer through the workspace, from an empty dashboard to the first order. */
import { expect, test, type Page } from "@playwright/test";
import { PASSWORD, signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { visit } from "./kit/pages";

test.describe.configure({ mode: "serial" });

const runId = `w${Date.now().toString(36)}`;
const TITLE = `Opening ${runId}`;
let organizer: Page;

/** Publishes an event with ten free tickets. It starts immediately, so it counts as tonight. */
async function publishEvent(): Promise<{ eventId: string; ticketTypeId: string }> {
  const poster = { name: "flyer.png", mimeType: "image/png", buffer: await organizer.screenshot() };
  const inSeconds = (seconds: number) =>
    new Date(Date.now() + seconds * 1_000).toISOString().slice(0, 19);
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    status: "PUBLISHED",
    title: TITLE,
    unlisted: true,
    location: { city: "Cesena" },
    date: inSeconds(10),
    endDate: inSeconds(3_600),
  });
  const { eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } });
  const data = { type: "Guest list", price: 0, quantity: 10 };
  const { id } = await api(organizer, "POST", `ticketing/events/${eventId}/ticket-types`, { data });
  return { eventId, ticketTypeId: id };
}

test("a new organizer lands on the getting-started steps", async ({ browser }) => {
  organizer = await signUp(browser, "Organization", runId);
  await expect(organizer).toHaveURL("/en/organizer");
  await expect(organizer.getByRole("link", { name: "Create your first event" })).toBeVisible();
});

test("the dashboard shows tonight's event with its sales and page views", async ({ browser }) => {
  test.slow();
  const { eventId, ticketTypeId } = await publishEvent();
  const member = await signUp(browser, "Member", runId);
  const counted = member.waitForResponse(`**/events/${eventId}/views`);
  await member.goto(`/en/events/${eventId}`);
  expect((await counted).status()).toBe(204);
  const data = {
    userId: (await session(member)).id,
    items: [{ ticketTypeId, attendeeName: "Ada" }],
    successUrl: member.url(),
    cancelUrl: member.url(),
  };
  await api(member, "POST", "ticketing/checkout-sessions", { data });

  const tonight = organizer.getByRole("region", { name: "Tonight" });
  await expect(async () => {
    await organizer.reload();
    await expect(tonight.getByText("1 / 10 · 10%")).toBeVisible();
  }).toPass();
  await expect(tonight.getByText("100%")).toBeVisible();
  await organizer.getByRole("link", { name: "7 days" }).click();
  const chart = organizer.getByRole("figure", { name: "Page views" });
  await chart.getByText("View as table").click();
  await expect(chart.getByRole("cell")).toHaveCount(7);
  await expect(chart.getByRole("cell", { name: "1", exact: true })).toBeVisible();
  await tonight.getByRole("link", { name: "Scan tickets" }).click();
  await expect(organizer).toHaveURL(`/en/verify/next?event=${eventId}`);
});

test("an event is duplicated from the list and appears under drafts", async () => {
  await organizer.goto("/en/organizer/events");
  await expect(organizer.getByText("Unlisted")).toBeVisible();
  await organizer.getByRole("button", { name: "Duplicate event" }).click();
  await organizer.waitForURL(/\/edit$/);
  await organizer.goBack();
  await organizer.getByRole("link", { name: "Drafts" }).click();
  await expect(organizer.getByRole("link", { name: TITLE })).toHaveAttribute("href", /\/edit$/);
});

test("an organizer signs in on a phone and can reach every section", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto("/en/sign-in?next=/en");
  await page.getByLabel("Username").fill(`organization-${runId}@example.com`);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.keyboard.press("Enter");
  await expect(page.getByRole("heading", { name: "Dashboard" })).toBeVisible();
  const navigation = page.getByRole("navigation", { name: "Organizer workspace" });
  const tabs = navigation.getByRole("link");
  await expect(tabs).toHaveText(["Dashboard", "Events", "Before", "During", "After", "More"]);
  const sections = page.getByRole("navigation", { name: /the event$|^Your organization$/ });
  const paths = new Set<string>();
  for (const tab of await tabs.all()) {
    await tab.click();
    await expect(tab).toHaveAttribute("aria-current", /page|true/);
    await expect(tab).toBeInViewport();
    paths.add(new URL(page.url()).pathname);
    for (const link of await sections.getByRole("link").all()) {
      await link.click();
      await expect(link).toHaveAttribute("aria-current", "true");
      paths.add(new URL(page.url()).pathname);
    }
  }
  expect(paths.size).toBe(13);
});

test("the reviews section offers a reply form", async ({ page }) => {
  await visit(page, "organization", "organizer/reviews");
  await page.getByRole("button", { name: "Reply", exact: true }).first().click();
  await expect(page.getByLabel("Your reply")).toBeVisible();
});
