/** Approximate prices in the buyer's own currency. Payments are never converted. */
import { useQuery } from "@pinia/colada";
import { computed, ref, watch } from "vue";
import { body, ticketing } from "@/api/client";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { deviceStorage } from "@/kit/storage";
import { convertAmount, isLocalCurrency, regionOf } from "@/ticketing/prices/conversion";

const STORAGE_KEY = "currency";
export const NO_CONVERSION = "off";

/** The chosen currency code, `NO_CONVERSION`, or an empty string to follow the browser's region. */
export const currencyChoice = ref(deviceStorage.getItem(STORAGE_KEY) ?? "");

watch(currencyChoice, (choice) => deviceStorage.setItem(STORAGE_KEY, choice));

/**
 * Converts prices from an event's currency to the buyer's.
 * @param isChoosing Whether the rates are needed even if no price has to be converted.
 */
export function useConversion(eventCurrency: () => string, isChoosing = () => false) {
  const region = regionOf(navigator.language);
  const isForeign = computed(() =>
    currencyChoice.value
      ? ![NO_CONVERSION, eventCurrency()].includes(currencyChoice.value)
      : region !== "" && !isLocalCurrency(eventCurrency(), region),
  );
  const query = useQuery({
    key: ["exchange rates"],
    query: async () => (await body(ticketing.GET("/payment-settings"))).exchangeRates,
    enabled: () => isForeign.value || isChoosing(),
    staleTime: Infinity,
  });

  /** The currency of approximate prices, or an empty string if none are shown. */
  const buyerCurrency = computed(() => {
    const codes = query.data.value?.map(({ currency }) => currency) ?? [];
    if (!isForeign.value || !codes.includes(eventCurrency())) return "";
    const choice = currencyChoice.value;
    return codes.find((code) => (choice ? code === choice : isLocalCurrency(code, region))) ?? "";
  });

  /** Returns a label such as `approx. £19`, or an empty string if there is nothing to convert. */
  function approximate(amount: number): string {
    const currency = buyerCurrency.value;
    const converted = convertAmount(amount, eventCurrency(), currency, query.data.value ?? []);
    return converted ? t("prices.approximate", { price: formatMoney(converted, currency) }) : "";
  }

  return { query, buyerCurrency, approximate };
}
