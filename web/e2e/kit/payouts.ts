/** Sets up the payout account that an organization needs to sell paid tickets. */
import { expect, type Page } from "@playwright/test";
import { api, session } from "./api";

/** Completes onboarding with the simulated provider, without leaving the current page. */
export async function onboard(page: Page): Promise<void> {
  const { payoutMode } = await api(page, "GET", "ticketing/payment-settings");
  if (payoutMode !== "connect") return;
  const path = `ticketing/organizations/${(await session(page)).id}/seller`;
  const details = {
    legalName: "Brina Eventi Srl",
    address: "Via Roma 1, 47521 Cesena",
    country: "IT",
    email: "office@example.com",
  };
  await api(page, "PUT", path, { data: details });
  // Return to a static file, so that the app does not start in the extra tab.
  const returnUrl = new URL("/icon.svg", page.url()).href;
  const { url } = await api(page, "POST", `${path}/onboarding`, { data: { returnUrl } });
  // Submit the form in a tab, because only browsers always resolve `*.localhost` names.
  const provider = await page.context().newPage();
  await provider.goto(url);
  await provider.locator("button[value=complete]").click();
  await expect.poll(async () => (await api(page, "GET", path)).accountState).toBe("active");
  await provider.close();
}
