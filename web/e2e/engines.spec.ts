/** Runs the journeys that must work on every phone in the engines of Safari and Firefox. */
import { expect } from "@playwright/test";
import { Key } from "selenium-webdriver";
import { encode } from "uqr";
import { PASSWORD, signUp } from "./kit/accounts";
import { api } from "./kit/api";
import { createEvent, createSale, installFakeCamera, sellTickets } from "./kit/events";
import { ENGINES, test } from "./kit/engines";
import { scanImage } from "./kit/qrCodes";

const newRunId = () => `e${Date.now().toString(36)}`;

for (const engine of ENGINES) {
  test.describe(engine, () => {
    test.use({ engine });
    test.describe.configure({ timeout: 180_000 });

    const tag = engine === "WebKit" ? "@smoke" : [];
    test(
      "a guest buys a ticket and shows it offline",
      { tag },
      async ({ phone, browser, page }) => {
        const runId = newRunId();
        await phone.open(await createSale(browser, runId));
        await phone.tap("Get tickets");
        await phone.expectText("Reserved until");
        await phone.type("Full name", "Nora Bellini");
        await phone.type("Email", `guest-${runId}@example.com`);
        await phone.tap("Continue to payment");
        await phone.tap("Pay 12");
        await phone.expectText("You're going!");
        await phone.expectInstalled();

        phone.network.setOffline(true);
        await phone.reopen("/");
        await phone.tap("Tickets");
        await phone.expectText("You're offline");
        await phone.tap("Show");
        await expect(async () => {
          expect(await scanImage(page, await phone.screenshot())).toContain("/verify/");
        }).toPass({ timeout: 30_000 });
      },
    );

    test("a member stays signed in and opens a ticket offline", async ({ phone }) => {
      await phone.open("/en/sign-in?next=/en/tickets");
      await phone.type("Username", "alice95");
      await phone.type("Password", PASSWORD + Key.ENTER);
      await phone.expectText("Show ticket");
      await phone.reopen("/en/orders");
      await phone.expectText(/Order \w{4}-\w{4}/);
      await phone.expectInstalled();
      await phone.expectTrue("localStorage.getItem('own:tickets') !== null");

      phone.network.setOffline(true);
      await phone.reopen("/en/tickets");
      await phone.expectText("You're offline");
      await phone.tap("Show");
      await phone.expectText(/\w{4}-\w{4}-\w{4}/);
    });

    test("the door scans offline and syncs later", async ({ phone, browser }) => {
      const runId = newRunId();
      const organizer = await signUp(browser, "Organization", runId);
      const buyer = await signUp(browser, "Member", runId);
      const eventId = await createEvent(organizer);
      const [scanned, typed] = await sellTickets(organizer, buyer, eventId, 2);
      const door = `ticketing/events/${eventId}/door`;
      const data = { name: engine, kind: "scanner", gateId: "main" };
      const { pairingUrl } = await api(organizer, "POST", `${door}/devices`, { data });

      await phone.open(`/door${new URL(pairingUrl).hash}`);
      await phone.tap("Pair this device");
      await phone.expectText("Updated just now");
      await phone.expectInstalled();
      phone.network.setOffline(true);
      await phone.reopen("/en/door");
      await phone.type("Ticket code", typed?.shortCode + Key.ENTER);
      await phone.expectText("1 unsynced scan");
      await phone.reopen("/en/door");
      await phone.driver.executeScript(installFakeCamera);
      await phone.driver.executeScript(
        "window.qrModules = arguments[0]",
        encode(scanned?.code ?? "").data,
      );
      await phone.tap("Scan with camera");
      await phone.expectText("2 unsynced scans");

      phone.network.setOffline(false);
      await phone.expectText("All scans synced");
      expect((await api(organizer, "GET", `${door}/live`)).inside).toBe(2);
    });
  });
}
