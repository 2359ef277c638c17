/** Tests tickets, check-in and refunds for events that have already started. */
import { expect, test, type Page } from "@playwright/test";
import { signIn } from "./kit/accounts";
import { stripEmbeddedResponses } from "./kit/pages";

/** Mocks the API response for an event so that the event appears to be in progress. */
async function mockOngoingEvent(page: Page, eventId: string): Promise<void> {
  const event = await (await page.request.get(`/api/events/${eventId}`)).json();
  const json = { ...event, status: "COMPLETED", ongoing: true };
  await page.route(`**/api/events/${eventId}`, (route) => route.fulfill({ json }));
}

test("tickets for an ongoing event are listed before upcoming events", async ({ page }) => {
  await signIn(page, "member");
  const pastEventId = await page.evaluate(async () => {
    const session = await (await fetch("/api/users/session", { method: "PUT" })).json();
    const headers = { Authorization: `Bearer ${session.accessToken}` };
    const path = `/api/ticketing/users/${session.id}/events?status=COMPLETED&order=desc`;
    return (await (await fetch(path, { headers })).json()).items[0];
  });
  await mockOngoingEvent(page, pastEventId);
  await page.goto("/en/tickets");
  const eventLink = page.locator(`[id="night-${pastEventId}"]`);
  await expect(page.locator("article").first().locator(eventLink)).toBeVisible();
  await expect(eventLink).toHaveCount(1);
});

for (const status of ["PUBLISHED", "COMPLETED"]) {
  test(`an ongoing ${status} event is upcoming on the organizer's profile`, async ({ page }) => {
    const response = await page.request.get(`/api/events/search?status=${status}`);
    const event = { ...(await response.json()).items[0], ongoing: true };
    await page.route(new RegExp(`search\\?.*status=${status}`), (route) =>
      route.fulfill({ json: { items: [event] } }),
    );
    await stripEmbeddedResponses(page);
    await page.goto(`/en/users/${event.creatorId}`);
    const card = (name: string) =>
      page.getByRole("region", { name }).locator(`[href$="${event.slug}"]`);
    await expect(card("Upcoming events")).toBeVisible();
    await expect(card("Past events")).toBeHidden();
  });
}

test("the organizer can open check-in after the event has started", async ({ page }) => {
  const id = await signIn(page, "organization");
  const response = await page.request.get(`/api/events/search?organizationId=${id}&other=upcoming`);
  const { eventId, title } = (await response.json()).items[0];
  await mockOngoingEvent(page, eventId);
  await page.goto(`/en/events/${eventId}/sales`);
  await page.getByRole("link", { name: "Scan tickets" }).click();
  await expect(page.locator("main").getByText(title)).toBeVisible();
  await expect(page).toHaveURL(new RegExp(`/verify/next\\?event=${eventId}$`));
});

test("the organizer can refund all tickets of an ongoing event", async ({ page }) => {
  const id = await signIn(page, "organization");
  const response = await page.request.get(`/api/events/search?organizationId=${id}&other=upcoming`);
  const { eventId } = (await response.json()).items[0];
  await mockOngoingEvent(page, eventId);
  // Mock the refund because other tests need the demo tickets.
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
  await page.getByRole("button", { name: "Refund all orders" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Refund all orders" }).click();
  await expect(page.getByText(/1,500\.50/)).toBeHidden({ timeout: 10_000 });
});

test("check-in accepts barcode scanner input regardless of focus", async ({ page }) => {
  await signIn(page, "organization");
  await page.goto("/en/verify/next");
  await expect(page.locator("main").getByRole("textbox")).toBeVisible();
  const checked = page.waitForRequest(/tickets\/ticket_scanned\/admission/);
  await page.keyboard.type("http://localhost/verify/ticket_scanned\n");
  await checked;
  await expect(page).toHaveURL(/verify\/next$/);
});

test("a code scanned during a slow check-in gets its own result", async ({ page }) => {
  await signIn(page, "organization");
  await page.goto("/en/verify/next");
  await expect(page.locator("main").getByRole("textbox")).toBeVisible();
  let openGate = (): void => undefined;
  const gate = new Promise<void>((resolve) => (openGate = resolve));
  const json = { admitted: true, attendeeName: "Ada", type: "VIP", event: { id: "" } };
  await page.route("**/ticket_slow/admission", (route) => gate.then(() => route.fulfill({ json })));
  await page.keyboard.type("ticket_slow\nticket_foreign\n");
  openGate();
  await expect(
    page.locator("main").getByText("This ticket isn't for one of your events."),
  ).toBeVisible();
  await expect(page.getByText("Previous scan: Ada: Checked in")).toBeVisible();
});

test("a ticket URL opened by the camera app uses the last selected event", async ({ page }) => {
  const id = await signIn(page, "organization");
  const response = await page.request.get(`/api/events/search?organizationId=${id}&other=upcoming`);
  const { eventId, title } = (await response.json()).items[0];
  await page.goto(`/en/verify/next?event=${eventId}`);
  await expect(page.locator("main").getByText(title)).toBeVisible();
  await page.goto("/en/verify/ticket_opened");
  await expect(page.locator("main").getByText(title)).toBeVisible();
});

test("a ticket for a deleted event can still be shown", async ({ page }) => {
  await signIn(page, "member");
  await page.route(/\/api\/(.+\/)?events\/[\da-f-]{36}$/, (route) =>
    route.fulfill({ status: 404 }),
  );
  await page.goto("/en/tickets");
  await page.getByRole("article").getByRole("button", { name: /^Show/ }).first().click();
  await expect(page.getByRole("dialog", { name: "Deleted event" }).getByRole("img")).toBeVisible();
});

test("attendee search finds a name without loading every page", async ({ page }) => {
  const id = await signIn(page, "organization");
  const response = await page.request.get(`/api/events/search?organizationId=${id}&other=upcoming`);
  const ids = (await response.json()).items.map((event: { eventId: string }) => event.eventId);
  const eventId = await page.evaluate(async (eventIds: string[]) => {
    const session = await (await fetch("/api/users/session", { method: "PUT" })).json();
    const headers = { Authorization: `Bearer ${session.accessToken}` };
    for (const candidateId of eventIds) {
      const guests = await fetch(`/api/ticketing/events/${candidateId}/attendees`, { headers });
      if ((await guests.json()).totalItems) return candidateId;
    }
    throw new Error("the demo's organization has no guests");
  }, ids);
  const cursors: (string | null)[] = [];
  let attendeeName = "";
  // Return an empty first page, so that only a server-side search can find the attendee.
  await page.route("**/api/**/attendees?*", async (route) => {
    const params = new URL(route.request().url()).searchParams;
    cursors.push(params.get("cursor"));
    if (params.has("name")) return route.fallback();
    const attendees = await (await route.fetch()).json();
    attendeeName = attendees.items[0].attendeeName;
    return route.fulfill({ json: { ...attendees, items: [], hasMore: true, nextCursor: "next" } });
  });
  await page.goto(`/en/organizer/attendees?event=${eventId}`);
  const field = page.getByRole("region", { name: "Attendees" }).getByRole("searchbox");
  await expect(field).toBeVisible();
  await field.fill(attendeeName.toUpperCase());
  await expect(page.getByRole("listitem").getByText(attendeeName).first()).toBeVisible();
  expect(cursors).toEqual([null, null]);
});
