/** Signs in as the demo's administrator, who needs a one-time code. */
import { createHmac } from "node:crypto";
import { expect, type Page } from "@playwright/test";
import { PASSWORD } from "./accounts";

const USERNAME = "marta.admin";
const OTP_SECRET = "eventonight-demo-otp";
const STEP_MS = 30_000;

/** Returns the six-digit code of a time step (RFC 6238). */
function oneTimeCode(step: number): string {
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(step));
  const digest = createHmac("sha1", OTP_SECRET).update(counter).digest();
  const value = digest.readUInt32BE(digest.readUInt8(19) & 0xf) & 0x7fffffff;
  return String(value % 1_000_000).padStart(6, "0");
}

/** Signs in through the form. */
export async function signInAsAdministrator(page: Page): Promise<void> {
  const form = page.getByRole("main");
  const submit = form.getByRole("button", { name: "Sign in" });
  await page.goto("/en/sign-in?next=/en/about");
  await form.getByLabel("Username").fill(USERNAME);
  await form.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await submit.click();
  // Keycloak accepts each code once, also one step early. The seed may have used the current code.
  // If an earlier test run has used the next one, a new code is available one step later.
  await expect(async () => {
    const nextStep = Math.floor(Date.now() / STEP_MS) + 1;
    await form.getByLabel("Verification code").fill(oneTimeCode(nextStep));
    const response = page.waitForResponse("**/api/users/session");
    await submit.click();
    expect((await response).ok()).toBe(true);
  }).toPass({ intervals: [STEP_MS], timeout: 2 * STEP_MS });
  await expect(page).toHaveURL("/en/about");
}
