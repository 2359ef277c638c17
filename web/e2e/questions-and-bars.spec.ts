/** Checkout questions and the minimum age, and a bar from the organizer's form to the door. */
import { expect, test } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { api } from "./kit/api";
import { violations } from "./kit/axe";
import { createEvent } from "./kit/events";

test.setTimeout(120_000);

test("a buyer answers, is barred, and an offline lead is warned", async ({ browser }) => {
  const runId = `q${Date.now().toString(36)}`;
  const organizer = await signUp(browser, "Organization", runId);
  const buyer = await signUp(browser, "Member", runId);
  const eventId = await createEvent(organizer, { minimumAge: 18 });
  const path = `ticketing/events/${eventId}`;
  const data = { type: "Entry", price: 0, quantity: 10 };
  await api(organizer, "POST", `${path}/ticket-types`, { data });
  const dialog = organizer.getByRole("dialog");

  await organizer.goto(`/en/organizer/selling?event=${eventId}&tab=questions`);
  await organizer.getByRole("button", { name: "Add question" }).click();
  await dialog.getByLabel("Question", { exact: true }).fill("Dinner");
  await dialog.getByLabel("Answer type").selectOption("Choice");
  await dialog.getByLabel("Options, one per line").fill("Vegan\nFish");
  await dialog.getByLabel("Ask").selectOption("For each ticket");
  await dialog.getByLabel("Required").check();
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(organizer.getByText("Choice · For each ticket · Required")).toBeVisible();

  const order = buyer.getByRole("button", { name: "Get free tickets" });
  await buyer.goto(`/en/events/${eventId}/tickets`);
  await order.click();
  await expect(buyer.getByLabel("Dinner")).toBeFocused();
  await buyer.getByLabel("Dinner").selectOption("Fish");
  await order.click();
  await expect(buyer.getByLabel("at least 18")).toBeFocused();
  await buyer.getByLabel("at least 18").check();
  await buyer.reload();
  await order.click();
  await expect(buyer.getByRole("definition").getByText("Fish")).toBeVisible({ timeout: 30_000 });
  const [attendee] = (await api(organizer, "GET", `${path}/attendees`)).items;
  const { code } = await api(buyer, "GET", `ticketing/tickets/${attendee.ticketId}`);

  await organizer.goto(`/en/organizer/door?event=${eventId}&tab=barred`);
  await organizer.getByRole("button", { name: "Bar a person" }).click();
  await dialog.getByRole("searchbox").fill(attendee.attendeeName);
  await dialog.getByRole("radio").check();
  await dialog.getByLabel("Reason").fill("Fight at the bar");
  expect(await violations(organizer)).toEqual([]);
  await dialog.getByRole("button", { name: "Bar a person" }).click();
  await expect(organizer.getByText("Fight at the bar")).toHaveCount(2);

  await buyer.goto(`/en/events/${eventId}/tickets`);
  await buyer.getByLabel("Dinner").selectOption("Vegan");
  await buyer.getByLabel("at least 18").check();
  await order.click();
  await expect(buyer.getByRole("alert").getByText(/has barred you/)).toBeVisible();

  const device = { name: "Lead", kind: "lead", gateId: "main" };
  const { pairingUrl } = await api(organizer, "POST", `${path}/door/devices`, { data: device });
  const lead = await (await browser.newContext()).newPage();
  await lead.goto(`/door${new URL(pairingUrl).hash}`);
  await lead.getByRole("button", { name: "Pair this device" }).click();
  await expect(lead.getByRole("button", { name: "Barred: 1 ticket, 0 checked in" })).toBeVisible();
  await lead.context().setOffline(true);
  await lead.getByRole("textbox").fill(code);
  await lead.keyboard.press("Enter");
  await expect(lead.getByRole("heading", { name: "On the barred list" })).toBeVisible();
});
