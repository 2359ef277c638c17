/** Follows one order through the workspace's Orders, Attendees and Messages pages. */
import { expect, test, type Page } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { violations } from "./kit/axe";

test.describe.configure({ mode: "serial" });

const runId = `o${Date.now().toString(36)}`;
let organizer: Page;
let member: Page;
let orderNumber = "";
let orderId = "";

test.beforeAll(async ({ browser }) => {
  organizer = await signUp(browser, "Organization", runId);
  member = await signUp(browser, "Member", runId);
  const event = JSON.stringify({
    creatorId: (await session(organizer)).id,
    status: "PUBLISHED",
    title: "Garden Session",
    location: { city: "Cesena" },
    date: new Date(Date.now() + 8 * 3_600_000).toISOString().slice(0, 19),
    unlisted: true,
  });
  const poster = { name: "poster.png", mimeType: "image/png", buffer: await member.screenshot() };
  const { eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } });
  const { id: ticketTypeId } = await api(
    organizer,
    "POST",
    `ticketing/events/${eventId}/ticket-types`,
    {
      data: { type: "Guest list", price: 0, quantity: 10 },
    },
  );
  const data = {
    userId: (await session(member)).id,
    items: ["Łukasz Nowak", "Zoë Ng"].map((attendeeName) => ({ ticketTypeId, attendeeName })),
    successUrl: member.url(),
    cancelUrl: member.url(),
  };
  ({ orderId } = await api(member, "POST", "ticketing/checkout-sessions", { data }));
  ({ orderNumber } = await api(member, "GET", `ticketing/orders/${orderId}`));
});

test("an attendee is found by order number and checked in", async () => {
  await organizer.goto("/en/organizer/attendees");
  await organizer.getByLabel("Search attendees").fill(orderNumber);
  await organizer.getByRole("button", { name: "Check in Zoë Ng" }).click();
  await expect(organizer.getByRole("button", { name: "Undo check-in Zoë Ng" })).toBeVisible();
});

test("a message that is retried after a lost response reaches the holder once", async () => {
  const text = "Please use the <b>garden</b> gate.";
  await organizer.goto("/en/organizer/messages");
  await organizer.getByLabel("Subject").fill("New entrance");
  await organizer.getByLabel("Message", { exact: true }).fill(text);
  const send = async () => {
    await organizer.getByRole("button", { name: "Review message" }).click();
    const dialog = organizer.getByRole("dialog", { name: "Send to 1 ticket holder?" });
    await dialog.getByRole("button", { name: "Send message" }).click();
  };
  await organizer.route("**/api/ticketing/events/*/messages", async (route) => {
    await route.fetch();
    await route.abort();
  });
  await send();
  await expect(organizer.getByRole("alert")).toBeVisible();
  expect(await violations(organizer)).toEqual([]);
  await organizer.unrouteAll();
  await send();
  await expect(organizer.getByLabel("Subject")).toBeEmpty();
  await organizer.reload();
  await expect(organizer.getByRole("listitem").getByText(text)).toHaveCount(1);
  await member.goto("/en/notifications");
  await expect(member.getByRole("main").getByText(text)).toHaveCount(1);
});

test("a reissued code replaces the leaked one for the holder and at the door", async () => {
  const { ticketIds, eventId } = await api(member, "GET", `ticketing/orders/${orderId}`);
  const fetchCode = async (): Promise<string> =>
    (await api(member, "GET", `ticketing/tickets/${ticketIds[0]}`)).code;
  const leaked = await fetchCode();
  await member.goto("/en/tickets");
  await member.getByRole("button", { name: /^Show.*Łukasz/ }).click();
  const shownCode = member.getByRole("img", { name: "Ticket QR code" });
  const leakedImage = (await shownCode.getAttribute("src")) ?? "";

  await organizer.goto(`/en/organizer/orders/${orderId}`);
  await organizer.getByRole("button", { name: "Reissue code Łukasz Nowak" }).click();
  await organizer.getByRole("dialog").getByRole("button", { name: "Reissue code" }).click();
  await expect(organizer.getByText("Guest list · Code reissued")).toBeVisible();
  const current = await fetchCode();
  await expect(shownCode).not.toHaveAttribute("src", leakedImage);
  await expect.poll(() => member.evaluate(() => JSON.stringify(localStorage))).toContain(current);

  await organizer.goto(`${new URL(leaked).pathname}?event=${eventId}`);
  await expect(organizer.getByRole("main").getByText(/^This code has been replaced/)).toBeVisible();
  // A US scanner types these characters for digits on a French computer.
  const mistyped = current.replace(/\d/g, (digit) => "à&é\"'(-è_ç".charAt(Number(digit)));
  await organizer.keyboard.type(`${mistyped}\n`);
  await expect(organizer.getByRole("heading", { name: "Checked in" })).toBeVisible();
  await organizer.getByRole("button", { name: "Undo check-in" }).click();
  await expect(organizer.getByText("Check-in undone.").first()).toBeVisible();
});

test("an order is found by attendee, exported, resent and partly refunded", async () => {
  await organizer.goto("/en/organizer/orders?query=xyzzy");
  await expect(organizer.getByText("No orders match these filters.")).toBeVisible();
  await organizer.getByLabel("Search orders").fill("lukasz");
  const download = organizer.waitForEvent("download");
  await organizer.getByRole("button", { name: "Export CSV" }).click();
  expect((await download).suggestedFilename()).toBe("orders.csv");
  await organizer.getByRole("link", { name: orderNumber }).click();
  await expect(organizer.getByRole("heading", { name: orderNumber })).toBeVisible();
  expect(await violations(organizer)).toEqual([]);
  await organizer.getByRole("button", { name: "Resend tickets" }).click();
  await expect(organizer.getByText("Tickets resent").first()).toBeVisible();
  await organizer.getByRole("button", { name: "Refund" }).click();
  await expect(organizer.getByRole("checkbox", { name: "Zoë Ng" })).not.toBeChecked();
  await organizer.getByRole("button", { name: "Cancel tickets" }).click();
  await expect(organizer.getByRole("listitem").filter({ hasText: "Refunded" })).toContainText(
    "Łukasz",
  );
});
