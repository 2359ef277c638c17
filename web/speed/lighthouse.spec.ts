/** What Lighthouse says of the pages that strangers come to first, on a phone; medians of five runs. */
import { createServer, type AddressInfo } from "node:net";
import { chromium, expect, test } from "@playwright/test";
import lighthouse from "lighthouse";
import { throttling } from "lighthouse/core/config/constants.js";
import { report, type Figure } from "./figures";
import { processorShare } from "./machine";

const RUNS = 5;
const CATEGORIES = { accessibility: 100, "best-practices": 95, seo: 95, performance: undefined };
// Timings depend on the machine, so they are reported without a limit.
const AUDITS = {
  "cumulative-layout-shift": 0.1,
  "largest-contentful-paint": undefined,
  "total-blocking-time": undefined,
};

/** Returns a port that nothing uses. */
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
    const found = await request.get("/api/events/search?other=upcoming&limit=1");
    const { eventId } = (await found.json()).items[0];
    const paths: Record<string, string> = {
      home: "",
      explore: "explore",
      event: `events/${eventId}`,
    };
    const figures = new Map<string, Figure>();
    const note = (id: string, value: number, limit: Figure["limit"]) => {
      if (!figures.has(id)) figures.set(id, { name: id, runs: [], limit });
      figures.get(id)?.runs.push(value);
    };
    for (let run = 0; run < RUNS; run += 1) {
      // Each visit is somebody's first.
      const port = await freePort();
      const args = [`--remote-debugging-port=${port}`];
      const browser = await chromium.launch({ ...launchOptions, args });
      const share = await processorShare(await browser.newPage());
      const result = await lighthouse(`${baseURL}/en/${paths[name]}`, {
        port,
        // A phone is four times slower than a machine at rest, not than one that others use, too.
        throttling: { ...throttling.mobileSlow4G, cpuSlowdownMultiplier: 4 * share },
      });
      await browser.close();
      expect(result?.lhr.runtimeError).toBeUndefined();
      for (const [id, min] of Object.entries(CATEGORIES)) {
        note(id, Math.round((result?.lhr.categories[id]?.score ?? 0) * 100), { min });
      }
      for (const [id, max] of Object.entries(AUDITS)) {
        note(id, result?.lhr.audits[id]?.numericValue ?? NaN, { max });
      }
      note("available CPU share", share, {});
    }
    report(`${name}, ${RUNS} runs`, [...figures.values()]);
  });
}
