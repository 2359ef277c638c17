/** Prepares the browser's formatting of dates, prices and messages. */
import { nextTask } from "@/kit/frames";
import { locale, t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatDay, formatTimeRange } from "@/kit/time";

/**
 * Makes the browser load its locale and time zone data in separate tasks.
 *
 * The first use of each formatter takes up to 80 ms on a phone. Together, they would block the
 * first render of an event.
 */
export async function warmUpIntl(): Promise<void> {
  const date = new Date().toISOString();
  for (const format of [
    () => Intl.DateTimeFormat.supportedLocalesOf(locale.value),
    () => formatDay({ date }),
    () => formatTimeRange({ date }),
    () => t("card.priceFrom", { price: formatMoney(1, "EUR") }),
  ]) {
    await nextTask();
    format();
  }
  await nextTask();
}
