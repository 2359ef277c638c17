/** Queries and changes ticket transfers. */
import { useMutation, useQuery, useQueryCache } from "@pinia/colada";
import { computed } from "vue";
import { body, ticketing } from "@/api/client";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/ticketing";
import { language } from "@/kit/language";
import { buyerHeaders } from "@/ticketing/guest-checkout/deviceOrders";
import type { Ticket } from "@/ticketing/types";
import { userId } from "@/users/session";

export type Transfer = components["schemas"]["TicketTransferView"];

// An older open link is not lost: creating a link for its ticket returns it again.
const MAX_TRANSFERS = 100;

/** Queries the latest transfers that a holder sent, newest first. */
export function useSentTransfers(holderId = userId.value) {
  const { data } = useQuery({
    key: () => ["ticketing", "transfers", holderId],
    query: async () => {
      const params = { path: { user_id: holderId }, query: { limit: MAX_TRANSFERS } };
      const page = await body(
        ticketing.GET("/users/{user_id}/transfers", { params, headers: buyerHeaders(holderId) }),
      );
      return page.items.filter(({ direction }) => direction === "sent");
    },
  });
  return computed(() => data.value ?? []);
}

/** Returns the mutation that offers a ticket, by email or with a link, or withdraws its offer. */
export function useTransferChange(ticket: () => Ticket) {
  const cache = useQueryCache();
  return useMutation({
    mutation: async ({ withdraw, email }: { withdraw?: Transfer; email?: string }) => {
      const headers = buyerHeaders(ticket().userId);
      if (withdraw) {
        const params = { path: { transfer_id: withdraw.id } };
        await body(ticketing.DELETE("/transfers/{transfer_id}", { params, headers }));
      } else {
        const params = { path: { ticket_id: ticket().id } };
        const invitee = email ? { email, language: language.value } : undefined;
        await body(
          ticketing.POST("/tickets/{ticket_id}/transfer", { params, headers, body: invitee }),
        );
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
