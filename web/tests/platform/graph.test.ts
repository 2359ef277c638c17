/** Tests the SVG paths of the sale health graphs. */
import { expect, test } from "vitest";
import { HEIGHT, maxValue, svgPath, WIDTH } from "@/platform/graph";

test("the line spans the full width, with zero at the bottom", () => {
  expect(svgPath([0, 5, 10])).toBe(`M0 ${HEIGHT}h0L${WIDTH / 2} ${HEIGHT / 2}L${WIDTH} 0`);
});

test("missing values leave a gap, and an isolated value is a dot", () => {
  expect(svgPath([null, 1, null, 1, 1])).toBe("M50 0h0M150 0h0L200 0");
  expect(svgPath([])).toBe("");
});

test("an all-zero series is drawn along the bottom", () => {
  expect(svgPath([0, 0])).toBe(`M0 ${HEIGHT}h0L${WIDTH} ${HEIGHT}`);
  expect(maxValue([0, null])).toBe(0);
  expect(maxValue([null])).toBeNull();
});
