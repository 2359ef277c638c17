/** Letting people in with what their ticket's code says. */
import { useMutation } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { forgetOwn, keepOwn, own } from "@/kit/ownStorage";
import { instant } from "@/kit/time";
import { useTicketingChange } from "@/ticketing/orders/orders";

export type Admission = components["schemas"]["AdmissionView"];

/** A ticket as its code names it. */
export interface Code {
  ticketId: string;
  signature?: string;
}

/** `again`: let in a moment ago, mostly the same person whose code was read twice. */
export type Verdict = "admitted" | "again" | "refused";

const MOMENT_MS = 60_000;
// Who comes later with the same code may be somebody else, with a copy.
const REPEATABLE_MS = 10 * 60_000;

/** Returns the ticket that a code or an address names, `null` for none. */
export function read(text: string): Code | null {
  const [, ticketId, signature] = /(ticket_[\w-]+)(?:\?(?:.*&)?s=([^&#\s]+))?/.exec(text) ?? [];
  return ticketId ? { ticketId, signature: signature && decodeURIComponent(signature) } : null;
}

/** Checks a ticket; one whose check got no answer is given that answer when it is checked again. */
export function useAdmission() {
  return useMutation({
    mutation: async ({ code, eventId }: { code: Code; eventId?: string }) => {
      // Kept on the device: the phone's own camera opens a new page for each code.
      const name = `admission:${code.ticketId}`;
      const last = own<{ key: string; at: number }>(name);
      const key = last && Date.now() - last.at < REPEATABLE_MS ? last.key : crypto.randomUUID();
      keepOwn(name, { key, at: Date.now() });
      const found = await body(
        ticketing.POST("/tickets/{ticket_id}/admission", {
          params: { path: { ticket_id: code.ticketId }, header: { "Idempotency-Key": key } },
          body: { signature: code.signature, eventId },
        }),
      );
      forgetOwn(name);
      return found;
    },
  });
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

export function verdict({ admitted, refusal, usedAt }: Admission, now = Date.now()): Verdict {
  if (admitted) return "admitted";
  const isNew = usedAt && now - instant(usedAt).getTime() < MOMENT_MS;
  return refusal === "used" && isNew ? "again" : "refused";
}
