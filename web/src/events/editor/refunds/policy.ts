/** The form model for an event's refund policy. */

/** A buyer who returns a ticket at least `hoursBefore` hours before the start gets `percent` back. */
export interface Tier {
  hoursBefore: number | null;
  percent: number | null;
}

export const MAX_TIERS = 5;
const MAX_HOURS = 8_760;

export const PRESETS = {
  none: [],
  day: [{ hoursBefore: 24, percent: 100 }],
  week: [{ hoursBefore: 168, percent: 100 }],
  staged: [
    { hoursBefore: 168, percent: 100 },
    { hoursBefore: 48, percent: 50 },
  ],
} satisfies Record<string, Tier[]>;
export type Preset = keyof typeof PRESETS;

/** Returns a copy of the tiers, the earliest deadline first. Empty fields become zero. */
export function sortedTiers(tiers: Tier[]): { hoursBefore: number; percent: number }[] {
  return tiers
    .map(({ hoursBefore, percent }) => ({ hoursBefore: hoursBefore ?? 0, percent: percent ?? 0 }))
    .sort((a, b) => b.hoursBefore - a.hoursBefore);
}

/** Returns the preset that has exactly these tiers, if there is one. */
export function presetOf(tiers: Tier[]): Preset | undefined {
  const json = JSON.stringify(sortedTiers(tiers));
  return (Object.keys(PRESETS) as Preset[]).find((name) => JSON.stringify(PRESETS[name]) === json);
}

/** Returns the policy's first validation error, or undefined if the policy is valid. */
export function validatePolicy(tiers: Tier[]): "tier" | "tierOrder" | undefined {
  const isValid = ({ hoursBefore, percent }: Tier) =>
    hoursBefore !== null && hoursBefore <= MAX_HOURS && percent && percent <= 100;
  if (!tiers.every(isValid)) return "tier";
  const sorted = sortedTiers(tiers);
  const isInOrder = sorted.every((tier, index) => {
    const earlier = sorted[index - 1];
    return !earlier || (earlier.hoursBefore > tier.hoursBefore && earlier.percent >= tier.percent);
  });
  return isInOrder ? undefined : "tierOrder";
}
