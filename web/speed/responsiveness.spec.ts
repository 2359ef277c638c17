/** Measures interaction latency and the scrolling performance of a long list. */
import { expect, test, type Page } from "@playwright/test";
import { leaveAndReturn, waitUntilLoaded, visit } from "../e2e/kit/pages";
import { report } from "./report";
import { cpuShare, cpuClock } from "./cpu";

const ROUNDS = 3;
const EVENTS = 1_000;

interface Interaction {
  /** The interaction ID, shared by all DOM events of one click or key press. */
  id: number;
  name: string;
  duration: number;
}

/** Records every interaction of 16 ms or more with the Event Timing API. */
async function watchInteractions(page: Page): Promise<Interaction[]> {
  const interactions: Interaction[] = [];
  await page.exposeFunction("recordInteraction", (interaction: Interaction) =>
    interactions.push(interaction),
  );
  await page.addInitScript(() => {
    const { recordInteraction } = window as unknown as {
      recordInteraction(interaction: object): void;
    };
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries() as (PerformanceEventTiming & {
        interactionId: number;
      })[]) {
        if (!entry.interactionId) continue;
        const { name, duration, target } = entry;
        const label = (target as HTMLElement | null)?.textContent?.trim().slice(0, 30);
        recordInteraction({ id: entry.interactionId, name: `${name} ${label}`, duration });
      }
    }).observe({ type: "event", durationThreshold: 16 } as PerformanceObserverInit);
  });
  return interactions;
}

/** Simulates a typical visit: search, like, filter and open an event. */
async function browse(page: Page): Promise<void> {
  await page.goto("/en");
  await waitUntilLoaded(page);
  await page.getByRole("searchbox").pressSequentially("notte");
  await page.getByRole("searchbox").fill("");
  await page.getByRole("searchbox").press("Enter");
  await expect(page.getByRole("heading", { name: "Explore", level: 1 })).toBeVisible();
  await waitUntilLoaded(page);
  const like = page.getByRole("button", { name: /^Like / }).first();
  // Click twice to leave the demo data unchanged.
  for (let times = 0; times < 2; times += 1) await like.click();
  await page.getByRole("link", { name: "This weekend" }).click();
  await waitUntilLoaded(page);
  await page.getByRole("button", { name: "Your account" }).click();
  await page.keyboard.press("Escape");
  await page.locator("article h3 a").first().click();
  await waitUntilLoaded(page);
  await page.getByRole("link", { name: "Explore" }).first().click();
  await waitUntilLoaded(page);
}

test("interaction latency", async ({ page }) => {
  await visit(page, "member", "about");
  const interactions = await watchInteractions(page);
  const p98s: number[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    interactions.length = 0;
    await browse(page);
    const events = interactions.toSorted((a, b) => a.duration - b.duration);
    const sorted = [...new Map(events.map((event) => [event.id, event])).values()].toReversed();
    const slowest = sorted[Math.floor(sorted.length * 0.02)];
    expect(slowest, "interactions were recorded").toBeDefined();
    const share = await cpuShare(page);
    p98s.push((slowest?.duration ?? NaN) * share);
    const summary = sorted.slice(0, 3).map(({ name, duration }) => `${duration} ms ${name}`);
    console.log(
      `  slowest of ${sorted.length}, CPU share ${share.toFixed(2)}: ${summary.join("; ")}`,
    );
  }
  report(`interactions, ${ROUNDS} rounds`, [
    { name: "p98 interaction latency, adjusted for CPU share, ms", runs: p98s },
  ]);
});

/** Scrolls to the bottom in half-viewport steps. Returns the CPU milliseconds of each step. */
async function scrollToEnd(page: Page): Promise<number[]> {
  const cpuTime = await cpuClock(page);
  const steps: number[] = [];
  for (let isEnd = false; !isEnd;) {
    const before = await cpuTime();
    isEnd = await page.evaluate(async () => {
      scrollBy(0, innerHeight / 2);
      // Newly visible content is laid out in the first frame and settles in the second.
      for (let frames = 0; frames < 2; frames += 1) await new Promise(requestAnimationFrame);
      return scrollY + innerHeight >= document.documentElement.scrollHeight - 1;
    });
    steps.push((await cpuTime()) - before);
  }
  return steps;
}

test(`scrolling a list of ${EVENTS} events`, async ({ page }) => {
  await page.route(/\/api\/events\/search/, async (route) => {
    const response = await route.fetch();
    const results = await response.json();
    const items = Array.from({ length: EVENTS }, (_, index) => ({
      ...results.items[index % results.items.length],
      eventId: `event-${index}`,
    }));
    await route.fulfill({ response, json: { ...results, items, nextCursor: null } });
  });
  const longest: number[] = [];
  const returns: number[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    // With a filter in the URL, the HTML has no embedded response and the mock is used.
    await page.goto("/en/explore?other=upcoming");
    await expect(page.locator("article")).toHaveCount(EVENTS, { timeout: 120_000 });
    const steps = await scrollToEnd(page);
    expect(steps.length, "steps to the end").toBeGreaterThan(EVENTS / 10);
    longest.push(Math.max(...steps));
    const cpuTime = await cpuClock(page);
    const before = await cpuTime();
    await leaveAndReturn(page, page.locator("article h3 a").nth(EVENTS * 0.7));
    returns.push((await cpuTime()) - before);
  }
  // A step spans at least two frames, so its CPU time is an upper bound for one frame.
  report(`scrolling ${EVENTS} events, ${ROUNDS} rounds`, [
    { name: "longest frame, CPU ms", runs: longest },
    { name: "opening an event and returning to the list, CPU ms", runs: returns },
  ]);
});
