/** Loads the order in the URL for its buyer. */
import { watchEffect } from "vue";
import { useRoute, useRouter } from "vue-router";
import { ApiError } from "@/api/errors";
import { usePollForDocuments } from "@/ticketing/orders/documents";
import { useOrder } from "@/ticketing/queries";
import { useBookedEvent } from "@/ticketing/tickets/bookedEvent";
import { userId } from "@/users/session";

/** Queries the order and its event. The seller, who gets the same links, goes to the workspace. */
export function useOwnOrder() {
  const id = String(useRoute().params.id);
  const router = useRouter();
  const query = useOrder(id);
  const { event } = useBookedEvent(() => query.data.value?.eventId ?? "");

  usePollForDocuments(() => query.data.value, query.refetch);
  watchEffect(() => {
    if (userId.value && query.data.value && query.data.value.userId !== userId.value)
      void router.replace({ name: "organizerOrder", params: { id } });
  });
  // Buyers reload this page at the door. Without a connection, "My tickets" has offline copies.
  watchEffect(() => {
    const { data, error } = query.state.value;
    const isUnreachable = error && !(error instanceof ApiError && error.status);
    if (!data && isUnreachable) void router.replace({ name: "tickets" });
  });
  return { id, query, event };
}
