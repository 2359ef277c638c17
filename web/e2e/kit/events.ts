/** Prepares an event, its tickets and a camera for the door scanner. */
import { expect, type Browser, type Page } from "@playwright/test";
import { signUp } from "./accounts";
import { api, session } from "./api";
import { onboard } from "./payouts";

export interface Ticket {
  id: string;
  code: string;
  shortCode: string;
}

const PAGE_SIZE = 100;

function hoursFromNow(hours: number): string {
  return new Date(Date.now() + hours * 3_600_000).toISOString().slice(0, 19);
}

/** Publishes an event whose doors are open, and returns its ID. */
export async function createEvent(organizer: Page, fields: object = {}): Promise<string> {
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    status: "PUBLISHED",
    title: "Basement Night",
    location: { city: "Cesena" },
    date: hoursFromNow(3),
    endDate: hoursFromNow(9),
    timeZone: "Europe/Rome",
    ...fields,
  });
  const buffer = await organizer.screenshot();
  const poster = { name: "poster.png", mimeType: "image/png", buffer };
  return (await api(organizer, "POST", "events/", { multipart: { event, poster } })).eventId;
}

/** Registers an organizer and puts an event on sale at 12 euros. Returns the event's short link. */
export async function createSale(browser: Browser, runId: string): Promise<string> {
  const organizer = await signUp(browser, "Organization", runId);
  await onboard(organizer);
  const eventId = await createEvent(organizer);
  const data = { type: "Entry", price: 12, quantity: 10 };
  await api(organizer, "POST", `ticketing/events/${eventId}/ticket-types`, { data });
  const { shortPath } = await api(organizer, "GET", `events/${eventId}`);
  await organizer.context().close();
  return shortPath;
}

/** Gives free tickets to the buyer, and returns them. */
export async function sellTickets(organizer: Page, buyer: Page, eventId: string, count: number) {
  const { id: ticketTypeId } = await api(
    organizer,
    "POST",
    `ticketing/events/${eventId}/ticket-types`,
    { data: { type: "Entry", price: 0, quantity: count, buyerLimit: count } },
  );
  const { id: userId } = await session(buyer);
  const urls = { successUrl: buyer.url(), cancelUrl: buyer.url() };
  // Close the app, which would download all tickets again after each order.
  await buyer.goto("/robots.txt");
  for (let sold = 0; sold < count; sold += PAGE_SIZE) {
    const items = Array.from({ length: Math.min(PAGE_SIZE, count - sold) }, (_, index) => ({
      ticketTypeId,
      attendeeName: `Guest ${sold + index}`,
    }));
    await api(buyer, "POST", "ticketing/checkout-sessions", { data: { userId, items, ...urls } });
  }
  const tickets: Ticket[] = [];
  for (let offset = 0; offset < count; offset += PAGE_SIZE) {
    const path = `ticketing/users/${userId}/tickets?limit=${PAGE_SIZE}&offset=${offset}`;
    tickets.push(...(await api(buyer, "GET", path)).items);
  }
  expect(new Set(tickets.map(({ id }) => id)).size).toBe(count);
  return tickets;
}

/** Replaces the camera with a canvas that shows the QR code in `window.qrModules`. */
export function installFakeCamera(): void {
  Object.assign(window, { BarcodeDetector: undefined });
  MediaDevices.prototype.getUserMedia = async () => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 480 });
    const context = canvas.getContext("2d");
    if (!context) throw new Error("The canvas has no 2D context.");
    setInterval(() => {
      context.fillStyle = "white";
      context.fillRect(0, 0, 640, 480);
      context.fillStyle = "black";
      (window as { qrModules?: boolean[][] }).qrModules?.forEach((row, y) =>
        row.forEach((isDark, x) => isDark && context.fillRect(150 + 6 * x, 60 + 6 * y, 6, 6)),
      );
    }, 100);
    return canvas.captureStream();
  };
}
