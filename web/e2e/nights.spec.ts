/** A night that has begun is not over: its tickets and its door are where people look first. */
import { expect, test, type Page } from "@playwright/test";
import { signIn } from "./kit/people";

/** Makes the app take an event for one that is on now. */
async function begin(page: Page, eventId: string): Promise<void> {
  await page.route(`**/api/events/${eventId}`, async (route) => {
    const response = await route.fetch();
    const event = await response.json();
    await route.fulfill({ response, json: { ...event, status: "COMPLETED", ongoing: true } });
  });
}

test("tickets of a night that is on stand above those to come", async ({ page }) => {
  await signIn(page, "member");
  const past = await page.evaluate(async () => {
    const session = await (await fetch("/api/users/session", { method: "PUT" })).json();
    const headers = { Authorization: `Bearer ${session.accessToken}` };
    const path = `/api/ticketing/users/${session.id}/events?status=COMPLETED&order=desc`;
    return (await (await fetch(path, { headers })).json()).items[0];
  });
  await begin(page, past);
  await page.goto("/en/tickets");
  const night = page.locator(`[id="night-${past}"]`);
  await expect(page.locator("article").first().locator(night)).toBeVisible();
  await expect(night).toHaveCount(1);
});

test("an organization still gets to the door once its night has begun", async ({ page }) => {
  const id = await signIn(page, "organization");
  const found = await page.request.get(`/api/events/search?organizationId=${id}&other=upcoming`);
  const { eventId, title } = (await found.json()).items[0];
  await begin(page, eventId);
  await page.goto(`/en/events/${eventId}/sales`);
  await page.getByRole("link", { name: "Let people in" }).click();
  await expect(page.locator("main").getByText(title)).toBeVisible();
  await expect(page).toHaveURL(new RegExp(`/verify/next\\?event=${eventId}$`));
});

test("at the door a scanner's keys are a code, wherever the focus is", async ({ page }) => {
  await signIn(page, "organization");
  await page.goto("/en/verify/next");
  await expect(page.locator("main").getByRole("textbox")).toBeVisible();
  const checked = page.waitForRequest(/tickets\/ticket_scanned\/admission/);
  await page.keyboard.type("http://localhost/verify/ticket_scanned\n");
  await checked;
  await expect(page).toHaveURL(/verify\/next$/);
});
