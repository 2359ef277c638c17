/** Prints measurements with their spread and checks the machine-independent ones. */
import { expect } from "@playwright/test";

export interface Figure {
  name: string;
  runs: number[];
  /** Bounds for the median. Timings depend on the machine and must not have a limit. */
  limit?: { max?: number; min?: number };
}

export function median(runs: number[]): number {
  return runs.toSorted((one, other) => one - other)[Math.floor(runs.length / 2)] ?? NaN;
}

/** Prints each figure's median and range. Fails the test if a median is outside its limit. */
export function report(title: string, figures: Figure[]): void {
  console.log(title);
  for (const { name, runs, limit = {} } of figures) {
    const shown = [median(runs), Math.min(...runs), Math.max(...runs)].map(
      (one) => +one.toFixed(3),
    );
    const wanted = [
      limit.max === undefined ? "" : `, at most ${limit.max}`,
      limit.min === undefined ? "" : `, at least ${limit.min}`,
    ];
    console.log(`  ${name}: ${shown[0]} (${shown[1]} to ${shown[2]}${wanted.join("")})`);
    expect.soft(median(runs), name).toBeLessThanOrEqual(limit.max ?? Infinity);
    expect.soft(median(runs), name).toBeGreaterThanOrEqual(limit.min ?? -Infinity);
  }
}
