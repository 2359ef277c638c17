/** Queries and changes ticket transfers. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/ticketing";
import { userId } from "@/users/session";

export type Transfer = components["schemas"]["TicketTransferView"];

// An older open link is not lost: creating a link for its ticket returns it again.
const MAX_TRANSFERS = 100;

/** Queries the latest transfers that the user sent, newest first. */
export function useSentTransfers() {
  const { data } = useQuery({
    key: () => ["ticketing", "transfers", userId.value],
    query: async () => {
      const params = { path: { user_id: userId.value }, query: { limit: MAX_TRANSFERS } };
      const page = await body(ticketing.GET("/users/{user_id}/transfers", { params }));
      return page.items.filter(({ direction }) => direction === "sent");
    },
  });
  return computed(() => data.value ?? []);
}

/** Returns the mutation that creates a ticket's link, or withdraws the given transfer. */
export function useTransferChange(ticketId: () => string) {
  const cache = useQueryCache();
  return useMutation({
    mutation: async (transferToWithdraw: Transfer | undefined) => {
      if (transferToWithdraw) {
        const params = { path: { transfer_id: transferToWithdraw.id } };
        await body(ticketing.DELETE("/transfers/{transfer_id}", { params }));
      } else {
        const params = { path: { ticket_id: ticketId() } };
        await body(ticketing.POST("/tickets/{ticket_id}/transfer", { params }));
      }
    },
    onSettled: () => cache.invalidateQueries({ key: ["ticketing"] }).catch(() => undefined),
  });
}

/** Queries what a link offers. The data is `null` if the token is missing or invalid. */
export function useTransferPreview(token: () => string) {
  return useQuery({
    key: () => ["transfer preview", token(), userId.value],
    query: async () => {
      if (!token()) return null;
      try {
        return await body(ticketing.POST("/transfer-preview", { body: { token: token() } }));
      } catch (error) {
        if (error instanceof ApiError && [400, 404].includes(error.status)) return null;
        throw error;
      }
    },
    staleTime: 0,
  });
}
