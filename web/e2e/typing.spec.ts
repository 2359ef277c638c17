/** Tests keyboard shortcuts and the recovery of unsaved input. */
import { expect, test } from "@playwright/test";
import { PASSWORD, signIn } from "./kit/accounts";

test("keyboard shortcuts work unless the user is typing or has disabled them", async ({ page }) => {
  await page.goto("/en/about");
  const list = page.getByRole("dialog", { name: "Keyboard shortcuts" });
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  await page.keyboard.press("/");
  await expect(page.getByRole("searchbox")).toBeFocused();
  await page.keyboard.type("?/");
  await expect(page.getByRole("searchbox")).toHaveValue("?/");
  await page.getByRole("heading", { level: 1 }).focus();
  await page.keyboard.press("?");
  await list.getByRole("checkbox").uncheck();
  await page.keyboard.press("Escape");
  await expect(list).toBeHidden();
  await page.keyboard.press("?");
  await page.reload();
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  await page.keyboard.press("?");
  await expect(list).toBeHidden();
  await page.getByRole("button", { name: "Keyboard shortcuts" }).click();
  await list.getByRole("checkbox").check();
});

test("unsaved profile edits survive session expiry but not sign-out", async ({ page }) => {
  await signIn(page, "member");
  await page.goto("/en/settings");
  const bio = page.getByLabel("Bio");
  const saved = await bio.inputValue();
  await bio.fill("Dances until the lights go on.");
  await page.context().clearCookies();
  await page.reload();
  await page.getByLabel("Username or email").fill("alice95");
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.locator("main").getByRole("button", { name: "Sign in" }).click();
  await expect(bio).toHaveValue("Dances until the lights go on.");
  await expect(page.getByText("We've restored your unsaved changes.")).toBeVisible();
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("button", { name: "Sign out" }).click();
  await signIn(page, "member");
  await page.goto("/en/settings");
  await expect(bio).toHaveValue(saved);
});
