/** Follows a new organizer to a first event, and an event's details into a duplicate. */
import { readFile } from "node:fs/promises";
import { expect, test, type Locator, type Page } from "@playwright/test";
import decodeQR from "qr/decode.js";
import { PASSWORD } from "./kit/accounts";
import { violations } from "./kit/axe";

const runId = Date.now().toString(36);
let page: Page;
const field = (label: string) => page.getByLabel(label, { exact: true });
const button = (name: string) => page.getByRole("button", { name, exact: true });

test.describe.configure({ mode: "serial", timeout: 120_000 });
test.beforeAll(async ({ browser }) => {
  page = await (await browser.newContext()).newPage();
});
test.afterAll(() => page.context().close());

/** Returns the text of the QR code in a PNG file. */
async function readCode(png: Buffer): Promise<string> {
  const { size, pixels } = await page.evaluate(
    async (bytes) => {
      const size = 300;
      const context = new OffscreenCanvas(size, size).getContext("2d");
      if (!context) throw new Error("no canvas");
      context.drawImage(
        await createImageBitmap(new Blob([new Uint8Array(bytes)])),
        0,
        0,
        size,
        size,
      );
      return { size, pixels: [...context.getImageData(0, 0, size, size).data] };
    },
    [...png],
  );
  return decodeQR({ width: size, height: size, data: new Uint8Array(pixels) });
}

test("a new organizer has a paid event on sale within 5 screens and 10 clicks", async () => {
  await page.goto("/en");
  const flyer = { name: "flyer.png", mimeType: "image/png", buffer: await page.screenshot() };
  // Every page after the home page counts, and so does every action other than typing.
  const screens = new Set<string>();
  page.on("framenavigated", (frame) => screens.add(new URL(frame.url()).pathname));
  let clicks = 0;
  const count = (action: Promise<unknown>) => action.then(() => (clicks += 1));
  const click = (target: Locator) => count(target.click());

  await click(page.getByRole("link", { name: "Sell tickets" }));
  await field("Organizer name").fill(`Brina ${runId}`);
  await field("Email").fill(`brina-${runId}@example.com`);
  await field("Password").fill(PASSWORD);
  await click(button("Create account"));

  await field("Legal name").fill("Brina Eventi Srl");
  await field("Business address").fill("Via Roma 1, 47521 Cesena");
  await count(field("Country").selectOption("Italy"));
  expect(await violations(page)).toEqual([]);
  await click(button("Save seller details"));
  await click(button("Set up payouts"));
  await click(page.locator("button[value=complete]"));

  await field("Title").fill("Prima Notte");
  await count(field("Flyer").setInputFiles(flyer));
  await field("Date").fill("2099-05-01");
  await field("Start time").fill("22:00");
  await field("Venue name").fill("Teatro Brina");
  await click(button("Add ticket type"));
  await field("Price (EUR)").fill("15");
  await click(button("Add price phase"));
  await field("Price (EUR)").last().fill("10");
  await field("Up to ticket no.").fill("20");
  await expect(page.getByRole("region", { name: "Ready to publish?" })).toContainText("Payouts");
  await expect(page.locator("#event-poster img")).toBeVisible();
  await click(button("Publish"));

  await expect(field("Event link")).toHaveValue(/\/e\/prima-notte-\w+$/);
  screens.delete("/en");
  expect(screens.size, [...screens].join()).toBeLessThanOrEqual(5);
  expect(clicks).toBeLessThanOrEqual(10);
  expect(await violations(page)).toEqual([]);

  const download = page.waitForEvent("download");
  await page.getByRole("link", { name: "Download PNG" }).click();
  const link = await readCode(await readFile(await (await download).path()));
  expect(link).toBe(await field("Event link").inputValue());
  await page.goto(link);
  await expect(page.getByText("Early bird").first()).toBeVisible();
  await expect(page.getByText("20 left at this price, then €15").first()).toBeVisible();
});

test("an event keeps its flyer, line-up and sale window when published and duplicated", async () => {
  const click = (name: string) => button(name).click();
  const expand = (title: string) => page.locator("summary", { hasText: title }).click();
  const saleStart = page.locator("[type=datetime-local]").first();

  await page.goto("/en/events/new");
  await field("Title").fill("Luna Piena");
  await page.locator("#event-title textarea").fill("**Three** rooms");
  const buffer = await page.screenshot({ clip: { x: 0, y: 0, width: 600, height: 200 } });
  await field("Flyer").setInputFiles({ name: "wide.png", mimeType: "image/png", buffer });
  await expect(page.locator("#event-poster img")).toBeVisible();
  await field("Date").fill("2099-06-01");
  await field("Start time").fill("22:00");
  await field("Venue name").fill("Teatro Brina");
  await click("Add ticket type");
  await field("Price (EUR)").fill("15");
  await field("VAT rate (%)").fill("10");
  await field("Platform fee").selectOption("Pass on to the buyer");
  await field("If a buyer returns a ticket").selectOption("week");
  await page.locator("#event-tickets summary").click();
  await saleStart.fill("2099-05-25T12:00");
  await expand("Line-up");
  await click("Add artist");
  await field("Artist").fill("Mara Volt");
  await expand("Entry and access");
  await field("Minimum age").selectOption("21+");
  await click("Publish");
  await page.getByRole("link", { name: "View event", exact: true }).click();

  await expect(page).toHaveURL(/\/events\/luna-piena-\w+$/);
  await expect(page.getByRole("heading", { level: 1 })).toBeFocused();
  await expect(page.getByRole("region", { name: "Line-up" })).toContainText("Mara Volt");
  await expect(page.locator(".markdown strong")).toHaveText("Three");
  const flyer = page.getByRole("img", { name: "Flyer for Luna Piena" });
  await expect
    .poll(() =>
      flyer.evaluate((image: HTMLImageElement) => image.naturalWidth / image.naturalHeight),
    )
    .toBeCloseTo(3, 1);

  await page.getByRole("link", { name: "Edit", exact: true }).click();
  await click("Duplicate event");
  await expect(field("Date")).toHaveValue("2099-06-08");
  await expect(field("Price (EUR)")).toHaveValue("15");
  await expect(field("VAT rate (%)")).toHaveValue("10");
  await expect(field("Platform fee")).toHaveValue("true");
  await expect(field("If a buyer returns a ticket")).toHaveValue("week");
  await expect(field("Artist")).toHaveValue("Mara Volt");
  await expect(field("Minimum age")).toHaveValue("21");
  await expect(saleStart).toHaveValue("2099-06-01T12:00");
  await field("Date").fill("2099-12-08");
  await expect(saleStart).toHaveValue("2099-12-01T12:00");

  await expand("Visibility");
  await field("Unlisted").check();
  await click("Publish");
  const link = await field("Event link").inputValue();
  await expect.poll(async () => (await page.request.get(link)).text()).toContain("noindex");
});
