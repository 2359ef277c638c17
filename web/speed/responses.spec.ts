/** How long people wait for an answer to what they press, and whether a long list scrolls smoothly. */
import { expect, test, type Page } from "@playwright/test";
import { leaveAndReturn, settled, visit } from "../e2e/kit/pages";
import { report } from "./figures";
import { processorShare, workClock } from "./machine";

const ROUNDS = 3;
const EVENTS = 1_000;

interface Interaction {
  /** A click is several events with one id. */
  id: number;
  name: string;
  duration: number;
}

/** Has the browser note every interaction of 16 ms or more, by the Event Timing API. */
async function watchInteractions(page: Page): Promise<Interaction[]> {
  const noted: Interaction[] = [];
  await page.exposeFunction("noteInteraction", (one: Interaction) => noted.push(one));
  await page.addInitScript(() => {
    const { noteInteraction } = window as unknown as { noteInteraction(one: object): void };
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries() as (PerformanceEventTiming & {
        interactionId: number;
      })[]) {
        if (!entry.interactionId) continue;
        const { name, duration, target } = entry;
        const label = (target as HTMLElement | null)?.textContent?.trim().slice(0, 30);
        noteInteraction({ id: entry.interactionId, name: `${name} ${label}`, duration });
      }
    }).observe({ type: "event", durationThreshold: 16 } as PerformanceObserverInit);
  });
  return noted;
}

/** Presses what a member presses on an evening. */
async function wander(page: Page): Promise<void> {
  await page.goto("/en");
  await settled(page);
  await page.getByRole("searchbox").pressSequentially("notte");
  await page.getByRole("searchbox").fill("");
  await page.getByRole("searchbox").press("Enter");
  await expect(page.getByRole("heading", { name: "Explore", level: 1 })).toBeVisible();
  await settled(page);
  const like = page.getByRole("button", { name: /^Like / }).first();
  // Twice, so that the demo is as before.
  for (let times = 0; times < 2; times += 1) await like.click();
  await page.getByRole("link", { name: "This weekend" }).click();
  await settled(page);
  await page.getByRole("button", { name: "Your account" }).click();
  await page.keyboard.press("Escape");
  await page.locator("article h3 a").first().click();
  await settled(page);
  await page.getByRole("link", { name: "Explore" }).first().click();
  await settled(page);
}

test("interactions", async ({ page }) => {
  await visit(page, "member", "about");
  const noted = await watchInteractions(page);
  const p98s: number[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    noted.length = 0;
    await wander(page);
    const events = noted.toSorted((one, other) => one.duration - other.duration);
    const sorted = [...new Map(events.map((one) => [one.id, one])).values()].toReversed();
    const slowest = sorted[Math.floor(sorted.length * 0.02)];
    expect(slowest, "interactions were noted").toBeDefined();
    const share = await processorShare(page);
    p98s.push((slowest?.duration ?? NaN) * share);
    const shown = sorted.slice(0, 3).map(({ name, duration }) => `${duration} ms ${name}`);
    console.log(
      `  slowest of ${sorted.length}, CPU share ${share.toFixed(2)}: ${shown.join("; ")}`,
    );
  }
  report(`interactions, ${ROUNDS} rounds`, [
    { name: "p98 interaction latency, adjusted for CPU share, ms", runs: p98s },
  ]);
});

/** Scrolls to the end by half windows; returns how long the page's thread worked for each, in ms. */
async function scrollToEnd(page: Page): Promise<number[]> {
  const worked = await workClock(page);
  const steps: number[] = [];
  for (let isEnd = false; !isEnd;) {
    const before = await worked();
    isEnd = await page.evaluate(async () => {
      scrollBy(0, innerHeight / 2);
      // What comes into sight is laid out in the first frame, and settles in the second.
      for (let frames = 0; frames < 2; frames += 1) await new Promise(requestAnimationFrame);
      return scrollY + innerHeight >= document.documentElement.scrollHeight - 1;
    });
    steps.push((await worked()) - before);
  }
  return steps;
}

test(`a list of ${EVENTS} events`, async ({ page }) => {
  await page.route(/\/api\/events\/search/, async (route) => {
    const response = await route.fetch();
    const answer = await response.json();
    const items = Array.from({ length: EVENTS }, (_, index) => ({
      ...answer.items[index % answer.items.length],
      eventId: `event-${index}`,
    }));
    await route.fulfill({ response, json: { ...answer, items, nextCursor: null } });
  });
  const longest: number[] = [];
  const returns: number[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    // Where something is chosen, no answer comes with the page.
    await page.goto("/en/explore?other=upcoming");
    await expect(page.locator("article")).toHaveCount(EVENTS, { timeout: 120_000 });
    const steps = await scrollToEnd(page);
    expect(steps.length, "steps to the end").toBeGreaterThan(EVENTS / 10);
    longest.push(Math.max(...steps));
    const worked = await workClock(page);
    const before = await worked();
    await leaveAndReturn(page, page.locator("article h3 a").nth(EVENTS * 0.7));
    returns.push((await worked()) - before);
  }
  // Each step is two frames or more, so that none of them took longer.
  report(`scrolling ${EVENTS} events, ${ROUNDS} rounds`, [
    { name: "longest frame, CPU ms", runs: longest },
    { name: "opening an event and returning to the list, CPU ms", runs: returns },
  ]);
});
