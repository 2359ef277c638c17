/** Follows a webhook endpoint from its creation to its deletion. */
import { expect, test } from "@playwright/test";
import { signUp } from "./kit/accounts";
import { violations } from "./kit/axe";

// This name never resolves (RFC 6761).
const ENDPOINT = "https://hooks.invalid/tickets";

test("an organizer adds an endpoint, tests it and replaces its secret", async ({ browser }) => {
  const page = await signUp(browser, "Organization", `w${Date.now().toString(36)}`);
  await page.goto("/en/organizer/integrations/webhooks");
  await page.getByRole("button", { name: "Add endpoint" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Endpoint URL").fill("https://169.254.169.254/");
  await dialog.getByRole("button", { name: "Save" }).click();
  await expect(dialog).toContainText("Enter a public https:// URL");
  await dialog.getByLabel("Endpoint URL").fill(ENDPOINT);
  await dialog.getByRole("button", { name: "Save" }).click();
  const secret = dialog.getByLabel("Signing secret");
  await expect(secret).toBeFocused();
  const first = await secret.inputValue();
  await page.keyboard.press("Escape");

  await page.getByRole("button", { name: "Replace secret" }).click();
  await dialog.getByRole("button", { name: "Replace secret" }).click();
  await expect(secret).not.toHaveValue(first);
  await page.keyboard.press("Escape");
  await expect(page.getByText("The previous secret also signs until")).toBeVisible();

  await page.getByRole("button", { name: "Deliveries" }).click();
  await page.getByRole("button", { name: "Send test" }).click();
  const log = page.getByRole("list", { name: "Deliveries" });
  await log.getByText("Failed").click({ timeout: 30_000 });
  await expect(log).toContainText("endpoint.test");
  expect(await violations(page)).toEqual([]);

  await page.getByRole("button", { name: `Delete ${ENDPOINT}` }).click();
  await dialog.getByRole("button", { name: "Delete" }).click();
  await expect(page.getByText("No endpoints yet.")).toBeVisible();
});
