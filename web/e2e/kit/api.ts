/** Helpers that call the API as a page's signed-in user. */
import { expect, type Page } from "@playwright/test";
import { PASSWORD } from "./accounts";

export async function session(page: Page): Promise<{ id: string; accessToken: string }> {
  return page.evaluate(async () => (await fetch("/api/users/session", { method: "PUT" })).json());
}

/** Calls the API as the page's user, as another device would. Confirms the password on request. */
export async function api(page: Page, method: string, path: string, options: object = {}) {
  const headers = { Authorization: `Bearer ${(await session(page)).accessToken}` };
  const send = (stepUp = {}) =>
    page.request.fetch(`/api/${path}`, { method, headers: { ...headers, ...stepUp }, ...options });
  let response = await send();
  if (response.status() === 403 && (await response.json()).code === "step-up-required") {
    const data = { password: PASSWORD };
    const confirmation = await page.request.post("/api/users/step-up", { headers, data });
    response = await send({ "X-Step-Up-Token": (await confirmation.json()).stepUpToken });
  }
  await expect(response).toBeOK();
  return response.status() === 204 ? undefined : response.json();
}
