/** Runs Lighthouse's mobile audit on the landing pages and reports the median of five runs. */
import { createServer, type AddressInfo } from "node:net";
import { chromium, expect, test } from "@playwright/test";
import lighthouse from "lighthouse";
import { throttling } from "lighthouse/core/config/constants.js";
import { report, type Measurement } from "./report";
import { cpuShare } from "./cpu";

const RUNS = 5;
const CATEGORIES = { accessibility: 100, "best-practices": 95, seo: 95, performance: undefined };
// Timings depend on the machine, so they are reported without a limit.
const AUDITS = {
  "cumulative-layout-shift": 0.1,
  "largest-contentful-paint": undefined,
  "total-blocking-time": undefined,
};

/** Returns an unused TCP port. */
function freePort(): Promise<number> {
  return new Promise((resolve) => {
    const server = createServer().listen(0, "127.0.0.1", () => {
      const { port } = server.address() as AddressInfo;
      server.close(() => resolve(port));
    });
  });
}

for (const name of ["home", "explore", "event"]) {
  test(name, async ({ baseURL, launchOptions, request }) => {
    const response = await request.get("/api/events/search?other=upcoming&limit=1");
    const { slug } = (await response.json()).items[0];
    const paths: Record<string, string> = {
      home: "",
      explore: "explore",
      event: `events/${slug}`,
    };
    const measurements = new Map<string, Measurement>();
    const record = (id: string, value: number, limit: Measurement["limit"]) => {
      if (!measurements.has(id)) measurements.set(id, { name: id, runs: [], limit });
      measurements.get(id)?.runs.push(value);
    };
    for (let run = 0; run < RUNS; run += 1) {
      // Start a new browser for each run, so that the cache is cold.
      const port = await freePort();
      const args = [`--remote-debugging-port=${port}`];
      const browser = await chromium.launch({ ...launchOptions, args });
      const share = await cpuShare(await browser.newPage());
      const result = await lighthouse(`${baseURL}/en/${paths[name]}`, {
        port,
        // A phone is four times slower than an idle machine. Throttle less if the machine is busy.
        throttling: { ...throttling.mobileSlow4G, cpuSlowdownMultiplier: 4 * share },
      });
      await browser.close();
      expect(result?.lhr.runtimeError).toBeUndefined();
      for (const [id, min] of Object.entries(CATEGORIES)) {
        record(id, Math.round((result?.lhr.categories[id]?.score ?? 0) * 100), { min });
      }
      for (const [id, max] of Object.entries(AUDITS)) {
        record(id, result?.lhr.audits[id]?.numericValue ?? NaN, { max });
      }
      record("available CPU share", share, {});
    }
    report(`${name}, ${RUNS} runs`, [...measurements.values()]);
  });
}
