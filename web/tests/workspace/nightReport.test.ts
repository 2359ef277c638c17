/** Tests what the night report says about the drawers. */
import { expect, it } from "vitest";
import { differenceHint } from "@/workspace/night-report/difference";

const MATCHING = {
  shifts: [{ takings: { difference: 0 } }],
  shiftConflicts: 0,
  closedWithoutDevice: 0,
  staffOutflows: 0,
};

it.each(["shiftConflicts", "closedWithoutDevice", "staffOutflows"])(
  "claims no match despite %s",
  (caveat) => {
    expect(differenceHint({ ...MATCHING, [caveat]: 1 })).not.toBe(differenceHint(MATCHING));
  },
);
