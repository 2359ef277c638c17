/** Follows an event's details from the editor to the event page and into a duplicate. */
import { expect, test } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { onboard } from "./kit/payouts";

test("an event keeps its flyer, line-up and sale window when published and duplicated", async ({
  browser,
}) => {
  test.setTimeout(120_000);
  const page = await signUp(browser, "Organization", `flyer${Date.now().toString(36)}`);
  await onboard(page);
  const field = (label: string) => page.getByLabel(label, { exact: true });
  const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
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
  await click("Add artist");
  await field("Artist").fill("Mara Volt");
  await field("Minimum age").selectOption("21+");
  await click("Publish");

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

  await field("Unlisted").check();
  const link = await field("Event link").inputValue();
  await click("Publish");
  await expect(page).toHaveURL(link);
  await expect.poll(async () => (await page.request.get(link)).text()).toContain("noindex");
});
