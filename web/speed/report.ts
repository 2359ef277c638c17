/** Prints measurements with their spread and checks the machine-independent ones. */
import { expect } from "@playwright/test";

export interface Measurement {
  name: string;
  runs: number[];
  /** Bounds for the median. Timings depend on the machine and must not have a limit. */
  limit?: { max?: number; min?: number };
}

export function median(runs: number[]): number {
  return runs.toSorted((a, b) => a - b)[Math.floor(runs.length / 2)] ?? NaN;
}

/** Prints each measurement's median and range. Fails the test if a median is outside its limit. */
export function report(title: string, measurements: Measurement[]): void {
  console.log(title);
  for (const { name, runs, limit = {} } of measurements) {
    const summary = [median(runs), Math.min(...runs), Math.max(...runs)].map(
      (value) => +value.toFixed(3),
    );
    const limits = [
      limit.max === undefined ? "" : `, at most ${limit.max}`,
      limit.min === undefined ? "" : `, at least ${limit.min}`,
    ];
    console.log(`  ${name}: ${summary[0]} (${summary[1]} to ${summary[2]}${limits.join("")})`);
    expect.soft(median(runs), name).toBeLessThanOrEqual(limit.max ?? Infinity);
    expect.soft(median(runs), name).toBeGreaterThanOrEqual(limit.min ?? -Infinity);
  }
}
