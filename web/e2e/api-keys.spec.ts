/** Follows an API key from its creation to its revocation. */
import { expect, test } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { violations } from "./kit/axe";

test("an organizer creates a key, sees its use and revokes it", async ({ browser, request }) => {
  const page = await signUp(browser, "Organization", `k${Date.now().toString(36)}`);
  await page.goto("/en/organizer/integrations/keys");
  await page.getByRole("button", { name: "Create key" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Name", { exact: true }).fill("Bookkeeping");
  await dialog.getByLabel("View orders").check();
  expect(await violations(page)).toEqual([]);
  await dialog.getByRole("button", { name: "Create key" }).click();

  const secret = dialog.getByLabel("API key", { exact: true });
  await expect(secret).toBeFocused();
  const headers = { Authorization: `Bearer ${await secret.inputValue()}` };
  const organizationId = await dialog.getByLabel("Organization ID").inputValue();
  const orders = `/api/ticketing/organizations/${organizationId}/orders`;
  expect((await request.get(orders, { headers })).status()).toBe(200);

  await page.reload();
  await expect(page.getByRole("list", { name: "API keys" })).toContainText("Last used");
  await page.getByRole("button", { name: "Revoke Bookkeeping" }).click();
  await dialog.getByRole("button", { name: "Revoke" }).click();
  await expect(page.getByText("No API keys yet.")).toBeVisible();
  expect((await request.get(orders, { headers })).status()).toBe(401);

  await page.goto("/en/organizer/audit-log");
  await expect(page.getByRole("row", { name: /API key created/ })).toContainText("Bookkeeping");
});
