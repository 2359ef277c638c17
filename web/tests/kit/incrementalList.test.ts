/** Tests incremental list rendering. */
import { expect, test, vi } from "vitest";
import { effectScope, nextTick, ref } from "vue";
import { useIncrementalList } from "@/kit/incrementalList";

const page = vi.hoisted(() => ({ isReturn: false, frames: [] as (() => void)[] }));
vi.mock("@/kit/pagePosition", () => ({ pagePosition: { isReturn: () => page.isReturn } }));
vi.mock("@/kit/frames", () => ({
  afterFrame: () => new Promise<void>((resolve) => page.frames.push(resolve)),
}));

const NINE = Array.from({ length: 9 }, (_, index) => index);

async function nextFrame(): Promise<void> {
  for (const resolve of page.frames.splice(0)) resolve();
  await nextTick();
}

test("a list renders a few more items each frame until it is complete", async () => {
  page.isReturn = false;
  const items = ref(NINE);
  const shown = effectScope().run(() => useIncrementalList(() => items.value));
  for (const length of [4, 6, 8, 9]) {
    expect(shown?.value).toEqual(NINE.slice(0, length));
    await nextFrame();
  }

  items.value = [7];
  await nextTick();
  expect(shown?.value).toEqual([7]);
});

test("a list renders in full after a back navigation", () => {
  page.isReturn = true;
  expect(effectScope().run(() => useIncrementalList(() => NINE))?.value).toEqual(NINE);
});
