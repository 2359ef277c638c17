/** Describes a series in one line. */
import type { Series } from "@/events/series/queries";
import { describeRule } from "@/events/series/rule";
import { t } from "@/kit/language";
import { formatDay } from "@/kit/time";

export function summaryOf({ rule, startTime }: Series): string {
  const end = rule.until && t("series.endsOn", { day: formatDay({ nightOf: rule.until }) });
  return [describeRule(rule), startTime, end].filter(Boolean).join(" · ");
}
