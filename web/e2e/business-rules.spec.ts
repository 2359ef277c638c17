/**
 * Tests the screens for docs/business-rules.md, following one event from invitation to check-in.
 */
import { expect, test, type Page } from "@playwright/test";
import { encode } from "uqr";
import { signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { onboard } from "./kit/payouts";

test.describe.configure({ mode: "serial" });

const runId = `r${Date.now().toString(36)}`;
let organizer: Page;
let partner: Page;
let member: Page;
let eventId = "";
let typeId = "";

async function checkOut(ticketTypeId: string) {
  const data = {
    userId: (await session(member)).id,
    items: [{ ticketTypeId, attendeeName: "Łukasz Nowak" }],
    successUrl: member.url(),
    cancelUrl: member.url(),
  };
  return api(member, "POST", "ticketing/checkout-sessions", { data });
}

async function createTicketType(data: object): Promise<string> {
  return (await api(organizer, "POST", `ticketing/events/${eventId}/ticket-types`, { data })).id;
}

test.beforeAll(async ({ browser }) => {
  partner = await signUp(browser, "Organization", `${runId}p`);
  organizer = await signUp(browser, "Organization", runId);
  await onboard(organizer);
  member = await signUp(browser, "Member", runId);
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    collaboratorIds: [(await session(partner)).id],
    status: "PUBLISHED",
    title: "Friday Night",
    location: { city: "Cesena" },
    date: "2099-06-05T21:00:00",
    endDate: "2099-06-06T03:00:00",
    timeZone: "Europe/Rome",
  });
  const poster = { name: "poster.png", mimeType: "image/png", buffer: await member.screenshot() };
  ({ eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } }));
  typeId = await createTicketType({
    type: "VIP",
    price: 15,
    quantity: 1,
    saleEnd: "2099-06-06T01:00:00Z",
  });
});

test("an invited organization accepts, and later leaves", async () => {
  await partner.goto("/en/notifications");
  await partner.getByRole("link", { name: /invited you/ }).click();
  await partner.getByRole("button", { name: "Accept" }).click();
  await expect(partner.getByText("No pending invitations.")).toBeVisible();
  await partner.goto(`/en/events/${eventId}`);
  await partner.getByRole("button", { name: "Stop co-hosting" }).click();
  await partner.getByRole("dialog").getByRole("button", { name: "Stop co-hosting" }).click();
  await expect(partner.getByRole("link", { name: "Contact organizer" })).toBeVisible();
});

test("the editor shows the moved sale end before saving", async () => {
  await organizer.goto(`/en/events/${eventId}/edit`);
  await organizer.getByLabel("Date", { exact: true }).fill("2099-07-03");
  await expect(organizer.getByText(/VIP: sales will end on (Jul 4|4 Jul)/)).toBeVisible();
  await organizer.locator("summary", { hasText: "Category" }).click();
  await expect(organizer.getByRole("button", { name: "Halloween" })).toBeVisible();
  await expect(organizer.getByRole("button", { name: "Private event" })).toBeHidden();
  await organizer.getByRole("button", { name: "Save changes" }).click();
  await expect(organizer.getByRole("heading", { name: "Friday Night", level: 1 })).toBeVisible();
  const { saleEnd } = await api(organizer, "GET", `ticketing/ticket-types/${typeId}`);
  expect(saleEnd).toMatch(/^2099-07-04T01:00/);
});

test("a hold from another device can be resumed, and the organizer can release it", async () => {
  await checkOut(typeId);
  await member.goto(`/en/events/${eventId}`);
  await expect(member.getByRole("link", { name: "Complete payment" })).toBeVisible();
  await partner.reload();
  await expect(partner.getByText("All remaining tickets are reserved")).toBeVisible();
  await organizer.goto(`/en/organizer/orders?event=${eventId}`);
  await organizer.getByRole("link", { name: /Awaiting payment/ }).click();
  await organizer.getByRole("button", { name: "Release tickets" }).click();
  await expect(organizer.getByText("Tickets released.").first()).toBeVisible();
});

test("checkout reports a changed price, and the buyer retries a failed refund", async () => {
  await member.goto(`/en/events/${eventId}/tickets`);
  const pay = member.getByRole("button", { name: "Continue to payment" });
  await expect(pay).toBeVisible();
  await api(organizer, "PUT", `ticketing/ticket-types/${typeId}`, {
    data: { price: 20, quantity: 1 },
  });
  await pay.click();
  await expect(member.getByText("The price has changed.")).toBeVisible();
  await expect(member.getByText("$20").first()).toBeVisible();
  await pay.click();
  await member.waitForURL(/payments\./);
  const paymentUrl = member.url();
  await member.getByRole("button", { name: /^Pay 20/ }).click();
  await expect(member.getByRole("button", { name: "Open ticket" })).toBeVisible({
    timeout: 30_000,
  });
  const provider = await member.context().newPage();
  await provider.goto(paymentUrl);
  await member.goto("/en/orders");
  await member.getByRole("link", { name: "Friday Night" }).first().click();
  await provider.getByRole("button", { name: "Refund payment" }).click();
  await expect(member.getByText("Refunded", { exact: true }).first()).toBeVisible({
    timeout: 30_000,
  });
  await provider.getByRole("button", { name: "Simulate failed refund" }).click();
  await member.getByRole("button", { name: "Retry refund" }).click();
  await expect(member.getByText("is still owed")).toBeHidden();
});

test("the camera reads a ticket without BarcodeDetector", async () => {
  await checkOut(await createTicketType({ type: "Guest list", price: 0, quantity: 1 }));
  const { items } = await api(
    member,
    "GET",
    `ticketing/users/${(await session(member)).id}/tickets`,
  );
  await organizer.addInitScript((modules) => {
    Object.assign(window, { BarcodeDetector: undefined });
    navigator.mediaDevices.getUserMedia = async () => {
      const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 480 });
      const context = canvas.getContext("2d");
      if (!context) throw new Error("The canvas has no 2D context.");
      setInterval(() => {
        context.fillStyle = "white";
        context.fillRect(0, 0, 640, 480);
        context.fillStyle = "black";
        modules.forEach((row, y) =>
          row.forEach((isDark, x) => isDark && context.fillRect(150 + 6 * x, 60 + 6 * y, 6, 6)),
        );
      }, 100);
      return canvas.captureStream();
    };
  }, encode(items[0].code).data);
  await organizer.goto(`/en/verify/next?event=${eventId}`);
  await organizer.getByRole("button", { name: /camera/i }).click();
  await expect(organizer.getByRole("main").getByText(/^Too early/)).toBeVisible();
});

test("a member returns a free ticket", async () => {
  await member.goto("/en/tickets");
  await member.getByRole("button", { name: "Return ticket" }).click();
  await member.getByRole("dialog").getByRole("button", { name: "Return ticket" }).click();
  await expect(member.getByText("Ticket returned.").first()).toBeVisible();
});
