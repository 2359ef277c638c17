/** Measures a page's CPU time and CPU share, to compensate for other load on the machine. */
import type { Page } from "@playwright/test";

const WORK_MS = 400;

/**
 * Returns a function that reads the CPU time of the page's main thread, in milliseconds.
 *
 * Unlike wall-clock time, CPU time does not depend on other load on the machine.
 */
export async function cpuClock(page: Page): Promise<() => Promise<number>> {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  return async () => {
    const { metrics } = await session.send("Performance.getMetrics");
    return (metrics.find(({ name }) => name === "TaskDuration")?.value ?? NaN) * 1_000;
  };
}

/**
 * Returns the fraction of one CPU (0 to 1) that the page's main thread gets in a busy loop.
 *
 * A frame that takes 200 ms at a share of 0.5 would take 100 ms on an idle machine.
 */
export async function cpuShare(page: Page): Promise<number> {
  const cpuTime = await cpuClock(page);
  const before = await cpuTime();
  const elapsed = await page.evaluate((duration) => {
    const start = performance.now();
    while (performance.now() - start < duration);
    return performance.now() - start;
  }, WORK_MS);
  return Math.min(((await cpuTime()) - before) / elapsed, 1);
}
