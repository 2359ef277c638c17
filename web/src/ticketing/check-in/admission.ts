/** Checks tickets in. */
import { useMutation } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { serverNow } from "@/kit/clock";
import { parseUtc } from "@/kit/time";
import { removeUserItem, setUserItem, getUserItem } from "@/kit/userStorage";
import type { Code } from "@/ticketing/check-in/ticketCode";
import { useTicketingChange } from "@/ticketing/orders/orders";

export type Admission = components["schemas"]["AdmissionView"];

/** A check-in result. `again` means checked in within the last minute, usually a double scan. */
export type Verdict = "admitted" | "again" | "refused";

const DOUBLE_SCAN_MS = 60_000;
// Limit how long an idempotency key is reused. A later scan may be another person with a copy.
const KEY_REUSE_MS = 10 * 60_000;

/** Returns the check-in mutation. Retrying after a lost response returns the original result. */
export function useCheckIn() {
  return useMutation({
    mutation: async ({ code, eventId }: { code: Code; eventId?: string }) => {
      // Persist the idempotency key, because a phone's camera app opens a new page for each scan.
      const storageKey = `admission:${code.ticketId}`;
      const lastAttempt = getUserItem<{ key: string; at: number }>(storageKey);
      const key =
        lastAttempt && Date.now() - lastAttempt.at < KEY_REUSE_MS
          ? lastAttempt.key
          : crypto.randomUUID();
      setUserItem(storageKey, { key, at: Date.now() });
      const admission = await requestCheckIn(code, eventId, key);
      removeUserItem(storageKey);
      return admission;
    },
  });
}

function requestCheckIn(code: Code, eventId: string | undefined, key: string): Promise<Admission> {
  const header = { "Idempotency-Key": key };
  if (code.text)
    return body(
      ticketing.POST("/admission", { params: { header }, body: { code: code.text, eventId } }),
    );
  return body(
    ticketing.POST("/tickets/{ticket_id}/admission", {
      params: { path: { ticket_id: code.ticketId }, header },
      body: { generation: code.generation ?? 0, eventId },
    }),
  );
}

export function useUndoCheckIn() {
  return useTicketingChange("ticketing.checkInUndone", (ticketId) =>
    body(
      ticketing.DELETE("/tickets/{ticket_id}/admission", {
        params: { path: { ticket_id: ticketId } },
      }),
    ),
  );
}

export function verdict(
  { admitted, rejectionReason, usedAt }: Admission,
  now = serverNow(),
): Verdict {
  if (admitted) return "admitted";
  const isRecent = usedAt && now - parseUtc(usedAt).getTime() < DOUBLE_SCAN_MS;
  return rejectionReason === "used" && isRecent ? "again" : "refused";
}
