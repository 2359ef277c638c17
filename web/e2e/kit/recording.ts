/**
 * Records and replays API responses, so that screenshots are reproducible.
 *
 * With the environment variable `RECORD=1`, requests go to the running demo and the recording is
 * overwritten. Otherwise no API request leaves the browser.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "@playwright/test";
import { resolvePath, stripEmbeddedResponses } from "./pages";
import { signIn, type Role } from "./accounts";

interface Recording {
  now: string;
  /** The resolved path of each page, keyed by role and path template. */
  paths: Record<string, string>;
  /** The recorded responses, keyed by role, HTTP method and URL. */
  responses: Record<string, { status: number; body: string }>;
}

const IS_RECORDING = Boolean(process.env.RECORD);
const FILE = join(import.meta.dirname, "../screens/responses.json");
// A solid colour replaces every image. Only the layout matters, and the screenshots stay small.
const PLACEHOLDER_IMAGE = `<svg xmlns="http://www.w3.org/2000/svg" width="400" height="500"><path fill="#7a6a9a" d="M0 0h400v500H0z"/></svg>`;

let recording: Recording | undefined;

function loadRecording(): Recording {
  recording ??= IS_RECORDING
    ? { now: new Date().toISOString(), paths: {}, responses: {} }
    : (JSON.parse(readFileSync(FILE, "utf8")) as Recording);
  return recording;
}

/** Serves API requests from the recording. Returns an array that collects unrecorded requests. */
async function replayResponses(page: Page, role: Role): Promise<string[]> {
  const { responses } = loadRecording();
  const unrecorded: string[] = [];
  await page.route(/\/api\//, async (route) => {
    const request = route.request();
    const { pathname, search } = new URL(request.url());
    if (request.resourceType() === "image") {
      return route.fulfill({ contentType: "image/svg+xml", body: PLACEHOLDER_IMAGE });
    }
    const key = `${role} ${request.method()} ${pathname}${search}`;
    if (IS_RECORDING && !responses[key]) {
      const response = await route.fetch();
      responses[key] = { status: response.status(), body: await response.text() };
    }
    if (!responses[key]) unrecorded.push(key);
    const { status, body } = responses[key] ?? { status: 404, body: "{}" };
    return route.fulfill({ status, body, contentType: "application/json" });
  });
  // Stub the mark-as-read request. It is sent after two seconds, so only slow runs would record it.
  await page.route("**/v2/notifications/read", (route) => route.fulfill({ status: 204 }));
  await page.route("**/guest-checkout/claims", (route) =>
    route.fulfill({ json: { claimedCount: 0 } }),
  );
  return unrecorded;
}

/** Opens a page with recorded responses and a frozen clock. Returns the unrecorded requests. */
export async function openRecordedPage(page: Page, role: Role, path: string): Promise<string[]> {
  const { now, paths } = loadRecording();
  const key = `${role} ${path}`;
  if (IS_RECORDING) paths[key] = await resolvePath(page, path, await signIn(page, role));
  else if (role !== "visitor") {
    await page.addInitScript(() => localStorage.setItem("signed-in", "yes"));
  }
  await page.clock.setFixedTime(now);
  await page.routeWebSocket(/./, () => undefined);
  const unrecorded = await replayResponses(page, role);
  await stripEmbeddedResponses(page);
  await page.goto(`/en/${paths[key]}`);
  return unrecorded;
}

/** Writes the recording to disk, sorted by request for stable diffs. */
export function saveRecording(): void {
  if (!recording || !IS_RECORDING) return;
  const responses = Object.fromEntries(Object.entries(recording.responses).sort());
  const text = JSON.stringify({ ...recording, responses }, null, 2);
  // Redact the demo's access tokens. They are harmless but would look like leaked secrets.
  writeFileSync(FILE, `${text.replace(/(\\"accessToken\\":\\").*?\\"/g, '$1none\\"')}\n`);
}
