/** List filters that are stored in the URL. */
import { computed } from "vue";
import { useQueryParameter } from "@/workspace/eventFilter";

/** Returns a query parameter that has one of `values`. The first value is the default. */
export function useChoice<Value extends string>(
  name: string,
  values: readonly [Value, ...Value[]],
) {
  const parameter = useQueryParameter(name);
  return computed({
    get: () => values.find((value) => value === parameter.value) ?? values[0],
    set: (value) => (parameter.value = value),
  });
}
