/** Helpers that read the mail catcher. */
import { expect, type Page } from "@playwright/test";

/** Waits until `find` returns a text for one of the emails to the address, and returns that text. */
async function findInMail(
  page: Page,
  email: string,
  find: (text: string) => string | undefined,
): Promise<string> {
  const url = new URL(`/api?to=${encodeURIComponent(email)}`, page.url());
  url.hostname = `mail.${url.hostname}`;
  // Use the browser, because Node does not resolve subdomains of localhost on every system.
  const inbox = await page.context().newPage();
  let result = "";
  await expect(async () => {
    const mails: { text: string }[] = await (await inbox.goto(url.href))?.json();
    result = mails.map(({ text }) => find(text)).find(Boolean) ?? "";
    expect(result, `a match in an email to ${email}`).not.toBe("");
  }).toPass({ timeout: 30_000 });
  await inbox.close();
  return result;
}

/** Waits for an email to the address that has a matching link, and returns the link. */
export function mailedLink(page: Page, email: string, pattern: RegExp): Promise<string> {
  return findInMail(page, email, (text) =>
    text.match(/https?:\/\/\S+/g)?.find((link) => pattern.test(link)),
  );
}

/** Waits for a guest buyer's six-digit code, other than one that was already used. */
export function mailedCode(page: Page, email: string, usedCode = ""): Promise<string> {
  return findInMail(page, email, (text) =>
    text.match(/(?<=^|\s)\d{6}(?=\s|$)/g)?.find((code) => code !== usedCode),
  );
}

/**
 * Verifies an email address with the link in its verification email.
 * List the calling file under `NEEDS_VERIFICATION_EMAIL` in playwright.config.ts.
 */
export async function verifyEmail(page: Page, email: string): Promise<void> {
  const link = await mailedLink(page, email, /action-token/);
  const tab = await page.context().newPage();
  await tab.goto(link);
  // Keycloak requires a confirmation if the browser has no Keycloak session.
  const confirmation = tab.locator("a[href*=action-token]:visible");
  if (await confirmation.count()) await confirmation.last().click();
  await tab.waitForLoadState();
  await tab.close();
}
