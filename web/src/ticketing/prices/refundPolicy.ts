/** Describes a refund policy to buyers. */
import { t } from "@/kit/language";

export interface RefundTier {
  hoursBefore: number;
  percent: number;
}

/** Returns one sentence per tier, earliest deadline first, and one for the time after the last. */
export function describeRefundPolicy(tiers: RefundTier[]): string[] {
  const sorted = tiers.toSorted((a, b) => b.hoursBefore - a.hoursBefore);
  const refunding = sorted.slice(0, sorted.findLastIndex(({ percent }) => percent > 0) + 1);
  const last = refunding.at(-1);
  if (!last) return [t("refundPolicy.none")];
  const sentences = refunding.map(({ hoursBefore, percent }) =>
    t("refundPolicy.tier", { percent, deadline: describeDeadline(hoursBefore) }),
  );
  return last.hoursBefore ? [...sentences, t("refundPolicy.afterwards")] : sentences;
}

function describeDeadline(hours: number): string {
  if (!hours) return t("refundPolicy.untilStart");
  // "1 day before" could mean any time on the previous day, so 24 hours stay hours.
  return hours > 24 && hours % 24 === 0
    ? t("refundPolicy.untilDays", { count: hours / 24 })
    : t("refundPolicy.untilHours", { count: hours });
}
