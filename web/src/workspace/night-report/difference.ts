/** Says whether the drawers of a night match. */
import { t } from "@/kit/language";

interface Drawers {
  shifts: { takings?: { difference: number } | null }[];
  shiftConflicts: number;
  closedWithoutDevice: number;
  staffOutflows: number;
}

export function differenceHint(report: Drawers): string {
  const count = report.shifts.filter(({ takings }) => takings?.difference).length;
  // A drawer can match entries that are wrong or incomplete.
  return !count && (report.shiftConflicts || report.closedWithoutDevice || report.staffOutflows)
    ? t("nightReport.differenceUnsure")
    : t("nightReport.differenceHint", { count });
}
