/** Whether the site sends email, which guest checkout and sale alerts need. */
import { useQuery } from "@pinia/colada";
import { computed, type ComputedRef } from "vue";
import { body } from "@/api/request";
import { guestApi } from "@/ticketing/guest-checkout/api";

/** The value is true until the server says otherwise. */
export function useSendsEmail(): ComputedRef<boolean> {
  const { data } = useQuery({
    key: ["ticketing", "guest checkout"],
    query: () => body(guestApi.GET("/guest-checkout")),
  });
  return computed(() => data.value?.isAvailable !== false);
}
