/**
 * Runs Lighthouse's mobile audit on the landing pages and reports the median of five runs.
 *
 * If AGAINST names the checkout of another commit, the runs alternate between the two builds.
 */
import { chromium, expect, test, type LaunchOptions } from "@playwright/test";
import lighthouse from "lighthouse";
import { throttling } from "lighthouse/core/config/constants.js";
import { cpuShare } from "./cpu";
import { freePort, ROOT, startFrontend } from "./frontend";
import { median, report, type Measurement } from "./report";

type Values = Record<string, number>;

const RUNS = Number(process.env.RUNS || 5);
const CATEGORIES = { accessibility: 100, "best-practices": 95, seo: 95, performance: undefined };
// Timings depend on the machine, so they are reported without a limit.
const AUDITS = {
  "cumulative-layout-shift": 0.1,
  "first-contentful-paint": undefined,
  "largest-contentful-paint": undefined,
  "total-blocking-time": undefined,
};
const LIMITS: Record<string, Measurement["limit"]> = Object.fromEntries([
  ...Object.entries(CATEGORIES).map(([id, min]) => [id, { min }]),
  ...Object.entries(AUDITS).map(([id, max]) => [id, { max }]),
]);

/** This checkout's frontend and that of the other commit. Empty if nothing is compared. */
const frontends: Awaited<ReturnType<typeof startFrontend>>[] = [];

test.beforeAll(async ({ baseURL }) => {
  if (!process.env.AGAINST) return;
  for (const checkout of [ROOT, process.env.AGAINST]) {
    frontends.push(await startFrontend(checkout, String(baseURL)));
  }
});
test.afterAll(() => frontends.splice(0).forEach(({ stop }) => stop()));

/** Audits a page in a new browser, so that the cache is cold. */
async function audit(url: string, launchOptions: LaunchOptions): Promise<Values> {
  const port = await freePort();
  const args = [`--remote-debugging-port=${port}`];
  const browser = await chromium.launch({ ...launchOptions, args });
  const share = await cpuShare(await browser.newPage());
  const result = await lighthouse(url, {
    port,
    // A phone is four times slower than an idle machine. Throttle less if the machine is busy.
    throttling: { ...throttling.mobileSlow4G, cpuSlowdownMultiplier: 4 * share },
  });
  await browser.close();
  expect(result?.lhr.runtimeError).toBeUndefined();
  const values: Values = { "available CPU share": share };
  for (const id of Object.keys(CATEGORIES)) {
    values[id] = Math.round((result?.lhr.categories[id]?.score ?? 0) * 100);
  }
  for (const id of Object.keys(AUDITS)) values[id] = result?.lhr.audits[id]?.numericValue ?? NaN;
  return values;
}

function measurements(runs: Values[], limits: typeof LIMITS = {}): Measurement[] {
  return Object.keys(runs[0] ?? {}).map((name) => ({
    name,
    runs: runs.map((values) => values[name] ?? NaN),
    limit: limits[name],
  }));
}

function performanceScore(runs: Values[]): number {
  return median(runs.map((values) => values.performance ?? NaN));
}

for (const name of ["home", "explore", "event"]) {
  test(name, async ({ baseURL, launchOptions, request }) => {
    const response = await request.get("/api/events/search?other=upcoming&limit=1");
    const { slug } = (await response.json()).items[0];
    const path = { home: "", explore: "explore", event: `events/${slug}` }[name];
    const [current, other] = frontends;
    const runs: Values[] = [];
    const otherRuns: Values[] = [];
    for (let run = 0; run < RUNS; run += 1) {
      runs.push(await audit(`${current?.url ?? baseURL}/en/${path}`, launchOptions));
      if (other) otherRuns.push(await audit(`${other.url}/en/${path}`, launchOptions));
    }
    report(`${name}, ${RUNS} runs`, measurements(runs, LIMITS));
    if (!other) return;
    report(`${name}, the other commit`, measurements(otherRuns));
    const ratio = performanceScore(runs) / performanceScore(otherRuns);
    console.log(`${name}: ${ratio.toFixed(2)} times the other commit's performance score`);
  });
}
