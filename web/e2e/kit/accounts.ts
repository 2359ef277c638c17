/** Helpers that sign in demo users and register new users. */
import { expect, type Browser, type Page } from "@playwright/test";

export const PASSWORD = "notteBuona24!";
export type Role = "visitor" | "member" | "organization" | "platform";
const USERNAMES = { member: "alice95", organization: "sunset", platform: "nightdesk" };

/** Signs in as the role's demo user. Returns the user ID, or an empty string for a visitor. */
export async function signIn(page: Page, role: Role): Promise<string> {
  if (role === "visitor") return "";
  await page.goto("/en/about");
  const session = await page.evaluate(
    async (credentials) => {
      localStorage.setItem("signed-in", "yes");
      const response = await fetch("/api/users/session", {
        method: "POST",
        headers: { "Content-Type": "application/json" },
        body: JSON.stringify(credentials),
      });
      const body = await response.json();
      // Like the sign-in form, store the token that makes step-up unnecessary at first.
      const stepUp = { token: body.stepUpToken, expiresAt: Date.now() + 9 * 60_000 };
      sessionStorage.setItem("step-up", JSON.stringify(stepUp));
      return body;
    },
    { username: USERNAMES[role], password: PASSWORD },
  );
  return session.id;
}

/** Fills in the step-up dialog whenever it blocks an action or an assertion. */
async function confirmPasswordOnRequest(page: Page): Promise<void> {
  const dialog = page.getByRole("dialog", { name: "Confirm it's you" });
  await page.addLocatorHandler(dialog, async () => {
    await dialog.getByLabel("Password", { exact: true }).fill(PASSWORD);
    await dialog.getByRole("button", { name: "Continue" }).click();
  });
}

/** Registers the user `<role>-<runId>` through the sign-up form in a new browser context. */
export async function signUp(
  browser: Browser,
  role: "Member" | "Organization",
  runId: string,
): Promise<Page> {
  const page = await (await browser.newContext()).newPage();
  await confirmPasswordOnRequest(page);
  // A new tab does not share the step-up token.
  page.context().on("page", (tab) => void confirmPasswordOnRequest(tab).catch(() => undefined));
  const name = `${role.toLowerCase()}-${runId}`;
  await page.goto("/en/sign-up");
  await page.getByRole("radio", { name: role === "Member" ? role : "Organizer" }).check();
  await page.getByLabel(role === "Member" ? "Username" : "Organizer name").fill(name);
  await page.getByLabel("Email").fill(`${name}@example.com`);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await page.getByRole("button", { name: "Create account" }).click();
  await expect(page.getByRole("heading", { name: `Welcome, ${name}` })).toBeVisible();
  return page;
}
