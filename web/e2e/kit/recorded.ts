/**
 * The services' answers of one evening, kept in a file, so that a page looks the same on any day.
 *
 * With `RECORD=1` the running demo is asked and the file is written anew; otherwise no request for
 * data leaves the browser.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "@playwright/test";
import { resolved } from "./pages";
import { signIn, type Role } from "./people";

interface Recording {
  now: string;
  /** Where each page was. */
  addresses: Record<string, string>;
  /** By role, method and address: status and body. */
  answers: Record<string, { status: number; body: string }>;
}

const IS_NEW = Boolean(process.env.RECORD);
const FILE = join(import.meta.dirname, "../screens/answers.json");
// In the place of each picture: what is compared is the layout, and colour compresses well.
const PICTURE = `<svg xmlns="http://www.w3.org/2000/svg" width="400" height="500"><path fill="#7a6a9a" d="M0 0h400v500H0z"/></svg>`;

let recording: Recording | undefined;

function opened(): Recording {
  recording ??= IS_NEW
    ? { now: new Date().toISOString(), addresses: {}, answers: {} }
    : (JSON.parse(readFileSync(FILE, "utf8")) as Recording);
  return recording;
}

/** Answers a page's requests for data as that evening; returns those without an answer, as they come. */
async function answer(page: Page, role: Role): Promise<string[]> {
  const { answers } = opened();
  const unknown: string[] = [];
  await page.route(/\/api\//, async (route) => {
    const request = route.request();
    const { pathname, search } = new URL(request.url());
    if (request.resourceType() === "image") {
      return route.fulfill({ contentType: "image/svg+xml", body: PICTURE });
    }
    const key = `${role} ${request.method()} ${pathname}${search}`;
    if (IS_NEW && !answers[key]) {
      const response = await route.fetch();
      answers[key] = { status: response.status(), body: await response.text() };
    }
    if (!answers[key]) unknown.push(key);
    const { status, body } = answers[key] ?? { status: 404, body: "{}" };
    return route.fulfill({ status, body, contentType: "application/json" });
  });
  // It is sent two seconds after a list is shown, so only a slow machine would record it.
  await page.route("**/v2/notifications/read", (route) => route.fulfill({ status: 204 }));
  return unknown;
}

/** Takes out of pages what comes with them for strangers: it is of today. */
async function withoutAnswers(page: Page): Promise<void> {
  await page.route("**/en/**", async (route) => {
    if (route.request().resourceType() !== "document") return route.fallback();
    const response = await route.fetch();
    const body = (await response.text()).replace(/<script [^>]*data-answer.*?<\/script>/g, "");
    return route.fulfill({ status: response.status(), contentType: "text/html", body });
  });
}

/** Opens a page as it was that evening, with its clock standing; returns what `answer` does. */
export async function revive(page: Page, role: Role, path: string): Promise<string[]> {
  const { now, addresses } = opened();
  const key = `${role} ${path}`;
  if (IS_NEW) addresses[key] = await resolved(page, path, await signIn(page, role));
  else if (role !== "visitor") {
    await page.addInitScript(() => localStorage.setItem("signed-in", "yes"));
  }
  await page.clock.setFixedTime(now);
  await page.routeWebSocket(/./, () => undefined);
  const unknown = await answer(page, role);
  await withoutAnswers(page);
  await page.goto(`/en/${addresses[key]}`);
  return unknown;
}

/** Writes what was recorded, in an order that does not depend on the network. */
export function keepRecording(): void {
  if (!recording || !IS_NEW) return;
  const answers = Object.fromEntries(Object.entries(recording.answers).sort());
  const text = JSON.stringify({ ...recording, answers }, null, 2);
  // A demo's tokens are of no use to anybody, but look like a leak.
  writeFileSync(FILE, `${text.replace(/(\\"accessToken\\":\\").*?\\"/g, '$1none\\"')}\n`);
}
