/** Helpers that call the API as a page's signed-in user. */
import { expect, type Page } from "@playwright/test";

export async function session(page: Page): Promise<{ id: string; accessToken: string }> {
  return page.evaluate(async () => (await fetch("/api/users/session", { method: "PUT" })).json());
}

/** Calls the API as the page's user, as another device would. */
export async function api(page: Page, method: string, path: string, options: object = {}) {
  const headers = { Authorization: `Bearer ${(await session(page)).accessToken}` };
  const response = await page.request.fetch(`/api/${path}`, { method, headers, ...options });
  await expect(response).toBeOK();
  return response.json();
}
