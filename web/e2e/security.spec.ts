/** Passkeys, recovery codes, step-up and sessions, through Keycloak's pages. */
import { expect, test, type Page } from "@playwright/test";
import { PASSWORD, signUp } from "./kit/accounts";

const runId = Date.now().toString(36);
const username = `member-security-${runId}`;

/** Gives the page a platform authenticator that approves every request. */
async function addVirtualAuthenticator(page: Page): Promise<void> {
  const devTools = await page.context().newCDPSession(page);
  await devTools.send("WebAuthn.enable");
  await devTools.send("WebAuthn.addVirtualAuthenticator", {
    options: {
      protocol: "ctap2",
      transport: "internal",
      hasResidentKey: true,
      hasUserVerification: true,
      isUserVerified: true,
    },
  });
}

async function enterPasswordOnKeycloak(page: Page): Promise<void> {
  await expect(page.locator("#username")).toHaveValue(username);
  await expect(page).toHaveURL(/\/\/auth\./);
  await page.locator("#password").fill(PASSWORD);
  await page.keyboard.press("Enter");
}

async function useRecoveryCode(page: Page, code: string): Promise<void> {
  await enterPasswordOnKeycloak(page);
  await page.locator("#try-another-way").click();
  await page.getByText("Recovery Authentication Code", { exact: true }).click();
  await page.locator("#recoveryCodeInput").fill(code);
  await page.keyboard.press("Enter");
}

test(
  "a passkey and recovery codes protect the sign-in and sensitive actions",
  { tag: "@smoke" },
  async ({ browser }) => {
    test.slow();
    const laptop = await signUp(browser, "Member", `security-${runId}`);
    await addVirtualAuthenticator(laptop);
    laptop.on("dialog", (prompt) => void prompt.accept("My laptop"));
    await laptop.goto("/en/settings/security");
    await laptop.getByRole("button", { name: "Add passkey" }).click();
    await enterPasswordOnKeycloak(laptop);
    await laptop.locator("#registerWebAuthn").click();
    await expect(laptop.getByRole("button", { name: "Remove My laptop" })).toBeVisible();

    await laptop.getByRole("button", { name: "Create recovery codes" }).click();
    await enterPasswordOnKeycloak(laptop);
    await laptop.locator("#authenticateWebAuthnButton").click();
    const codeList = laptop.locator("#kc-recovery-codes-list li");
    await expect(codeList).toHaveCount(12);
    const [firstCode = "", secondCode = ""] = await codeList.allInnerTexts();
    await laptop.locator("#kcRecoveryCodesConfirmationCheck").check();
    await laptop.locator("#saveRecoveryAuthnCodesBtn").click();
    await expect(laptop.getByText("Unused recovery codes: 12")).toBeVisible();

    const phone = await (await browser.newContext()).newPage();
    await phone.goto("/en/settings/security");
    await phone.getByLabel("Username").fill(username);
    await phone.getByLabel("Password", { exact: true }).fill(PASSWORD);
    await phone.keyboard.press("Enter");
    await expect(phone.getByText("This account also needs its passkey.")).toBeVisible();
    await phone.getByRole("button", { name: "Use a passkey or recovery code" }).click();
    await useRecoveryCode(phone, firstCode);
    await expect(phone.getByText("Unused recovery codes: 11")).toBeVisible();

    // A new tab has no step-up token.
    const tab = await phone.context().newPage();
    await tab.goto("/en/settings/security");
    await tab.getByRole("button", { name: "End all other sessions" }).click();
    const popup = tab.waitForEvent("popup");
    await tab
      .getByRole("dialog")
      .getByRole("button", { name: /passkey/ })
      .click();
    await useRecoveryCode(await popup, secondCode);
    await expect(tab.getByText("Access revoked").first()).toBeVisible();
    await laptop.reload();
    await expect(laptop).toHaveURL(/sign-in/);
  },
);
