/** Entries come a few with each frame; for who comes back they are there at once. */
import { expect, test, vi } from "vitest";
import { effectScope, nextTick, ref } from "vue";
import { useGrowing } from "@/kit/growing";

const page = vi.hoisted(() => ({ isReturn: false, frames: [] as (() => void)[] }));
vi.mock("@/kit/arrival", () => ({ arrival: { isReturn: () => page.isReturn } }));
vi.mock("@/kit/frames", () => ({
  afterFrame: () => new Promise<void>((resolve) => page.frames.push(resolve)),
}));

const NINE = Array.from({ length: 9 }, (_, index) => index);

async function draw(): Promise<void> {
  for (const resolve of page.frames.splice(0)) resolve();
  await nextTick();
}

test("a list grows until all of it is there", async () => {
  page.isReturn = false;
  const all = ref(NINE);
  const shown = effectScope().run(() => useGrowing(() => all.value));
  for (const length of [4, 6, 8, 9]) {
    expect(shown?.value).toEqual(NINE.slice(0, length));
    await draw();
  }

  all.value = [7];
  await nextTick();
  expect(shown?.value).toEqual([7]);
});

test("on the way back it is whole", () => {
  page.isReturn = true;
  expect(effectScope().run(() => useGrowing(() => NINE))?.value).toEqual(NINE);
});
