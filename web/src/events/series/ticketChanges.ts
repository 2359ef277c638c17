/** The texts of what a change of a series does to a night's tickets. */
import type { components } from "@/api/types/events";
import { locale, t } from "@/kit/language";
import { formatMoney } from "@/kit/money";

type TicketChange = components["schemas"]["TicketChangeView"];

/** Returns a line such as `Changes: Standard (price €15 → €18)`. */
export function describeTicketChange({ setting, result, name, values }: TicketChange): string {
  const line = t(`series.result.${result}`, { name: name || t(`series.setting.${setting}`) });
  return values.length ? `${line} (${values.map(describeValue).join(", ")})` : line;
}

function describeValue({ before, after, currency }: TicketChange["values"][number]): string {
  const format = (value?: number | null) => {
    if (typeof value !== "number") return t("series.value.unlimited");
    return currency ? formatMoney(value, currency) : value.toLocaleString(locale.value);
  };
  const key = currency ? "series.value.price" : "series.value.quantity";
  return t(key, { before: format(before), after: format(after) });
}
