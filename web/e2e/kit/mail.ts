/** Helpers that read the mail catcher. */
import { expect, type Page } from "@playwright/test";

/** Waits for an email to the address that has a matching link, and returns the link. */
export async function mailedLink(page: Page, email: string, pattern: RegExp): Promise<string> {
  const url = new URL(`/api?to=${encodeURIComponent(email)}`, page.url());
  url.hostname = `mail.${url.hostname}`;
  // Use the browser, because Node does not resolve subdomains of localhost on every system.
  const inbox = await page.context().newPage();
  let link = "";
  await expect(async () => {
    const mails: { text: string }[] = await (await inbox.goto(url.href))?.json();
    const links = mails.flatMap(({ text }) => text.match(/https?:\/\/\S+/g) ?? []);
    link = links.find((candidate) => pattern.test(candidate)) ?? "";
    expect(link, `a link in an email to ${email}`).not.toBe("");
  }).toPass({ timeout: 30_000 });
  await inbox.close();
  return link;
}

/** Verifies an email address with the link in its verification email. */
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
