/** A night that has begun is not over: its tickets and its door are where people look first. */
import { expect, test, type Page } from "@playwright/test";
import { signIn } from "./kit/people";

/** Makes the app take an event for one that is on now. */
async function begin(page: Page, eventId: string): Promise<void> {
  const event = await (await page.request.get(`/api/events/${eventId}`)).json();
  const json = { ...event, status: "COMPLETED", ongoing: true };
  await page.route(`**/api/events/${eventId}`, (route) => route.fulfill({ json }));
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

test("a night that is on is not among its organization's past ones", async ({ page }) => {
  const found = await page.request.get("/api/events/search?status=COMPLETED");
  const night = { ...(await found.json()).items[0], ongoing: true };
  const { creatorId, eventId } = night;
  await page.route(/search\?.*status=COMPLETED/, (route) =>
    route.fulfill({ json: { items: [night] } }),
  );
  await page.goto(`/en/users/${creatorId}`);
  const card = (name: string) => page.getByRole("region", { name }).locator(`[href$="${eventId}"]`);
  await expect(card("Coming up")).toBeVisible();
  await expect(card("Past nights")).toBeHidden();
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

test("everybody can be paid back for a night that is broken off", async ({ page }) => {
  const id = await signIn(page, "organization");
  const found = await page.request.get(`/api/events/search?organizationId=${id}&other=upcoming`);
  const { eventId } = (await found.json()).items[0];
  await begin(page, eventId);
  // Other tests need the tickets of the demo, so none is taken back.
  const revenue = { amount: 1500.5, currency: "HUF" };
  await page.route("**/api/ticketing/events/*/sales", (route) =>
    route.fulfill({ json: { eventId, sold: 1, revenue, types: [], days: [] } }),
  );
  await page.route("**/api/ticketing/events/*/refund", (route) => {
    revenue.amount = 0;
    return route.fulfill({ status: 202, json: {} });
  });
  await page.goto(`/en/events/${eventId}/sales`);
  await expect(page.getByText(/1,500\.50/)).toBeVisible();
  await page.getByRole("button", { name: "Pay everybody back" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Pay everybody back" }).click();
  await expect(page.getByText(/1,500\.50/)).toBeHidden({ timeout: 10_000 });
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

test("a code that is scanned during a slow check gets its own verdict", async ({ page }) => {
  await signIn(page, "organization");
  await page.goto("/en/verify/next");
  await expect(page.locator("main").getByRole("textbox")).toBeVisible();
  let answer = (): void => undefined;
  const isAnswered = new Promise<void>((resolve) => (answer = resolve));
  const json = { admitted: true, attendeeName: "Ada", type: "VIP", event: { id: "" } };
  await page.route("**/ticket_slow/admission", (route) =>
    isAnswered.then(() => route.fulfill({ json })),
  );
  await page.keyboard.type("ticket_slow\nticket_foreign\n");
  answer();
  await expect(
    page.locator("main").getByText("This is not a ticket of your events."),
  ).toBeVisible();
  await expect(page.getByText("Just before – Ada: Come in")).toBeVisible();
});

test("a code that a phone's camera opens is checked for the door where it is", async ({ page }) => {
  const id = await signIn(page, "organization");
  const found = await page.request.get(`/api/events/search?organizationId=${id}&other=upcoming`);
  const { eventId, title } = (await found.json()).items[0];
  await page.goto(`/en/verify/next?event=${eventId}`);
  await expect(page.locator("main").getByText(title)).toBeVisible();
  await page.goto("/en/verify/ticket_opened");
  await expect(page.locator("main").getByText(title)).toBeVisible();
});

test("the ticket of a night that was deleted can still be shown", async ({ page }) => {
  await signIn(page, "member");
  await page.route(/\/api\/events\/[\da-f-]{36}$/, (route) => route.fulfill({ status: 404 }));
  await page.goto("/en/tickets");
  await page.getByRole("article").getByRole("button", { name: /^Show/ }).first().click();
  await expect(
    page.getByRole("dialog", { name: "A deleted event" }).getByRole("img"),
  ).toBeVisible();
});

test("a guest is found in a long list without loading all of it", async ({ page }) => {
  const id = await signIn(page, "organization");
  const found = await page.request.get(`/api/events/search?organizationId=${id}&other=upcoming`);
  const ids = (await found.json()).items.map((one: { eventId: string }) => one.eventId);
  const eventId = await page.evaluate(async (nights: string[]) => {
    const session = await (await fetch("/api/users/session", { method: "PUT" })).json();
    const headers = { Authorization: `Bearer ${session.accessToken}` };
    for (const night of nights) {
      const guests = await fetch(`/api/ticketing/events/${night}/attendees`, { headers });
      if ((await guests.json()).totalItems) return night;
    }
    throw new Error("the demo's organization has no guests");
  }, ids);
  const offsets: (string | null)[] = [];
  let sought = "";
  // Nobody is on the first page.
  await page.route("**/attendees?*", async (route) => {
    const asked = new URL(route.request().url()).searchParams;
    offsets.push(asked.get("offset"));
    if (asked.has("name")) return route.fallback();
    const all = await (await route.fetch()).json();
    sought = all.items[0].attendeeName;
    return route.fulfill({ json: { ...all, items: [], hasMore: true } });
  });
  await page.goto(`/en/events/${eventId}/sales`);
  const field = page.getByRole("region", { name: "Guests" }).getByRole("searchbox");
  await expect(field).toBeVisible();
  await field.fill(sought.toUpperCase());
  await expect(page.getByRole("listitem").getByText(sought).first()).toBeVisible();
  expect(offsets).toEqual(["0", "0"]);
});
