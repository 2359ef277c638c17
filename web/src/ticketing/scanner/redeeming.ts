/**
 * Redeems add-ons. A redemption is stored, decided and uploaded like a scan, in the same queue.
 *
 * Devices merge redemptions by their IDs, so two devices can each redeem one of two units offline.
 */
import { parseShortCode, parseTicketCode } from "@/ticketing/check-in/ticketCode";
import { requestRedemption } from "@/ticketing/scanner/api";
import { stopIfRejected } from "@/ticketing/scanner/device";
import type { RedemptionVerdict, Ticket, TicketAddOn } from "@/ticketing/scanner/protocol";
import {
  append,
  judgeLocally,
  NotReadyError,
  remember,
  withReadyDevice,
  type ScanRequest,
} from "@/ticketing/scanner/scanning";
import { database, tokenOf, write, type Device, type StoredScan } from "@/ticketing/scanner/store";

export interface RedemptionOutcome {
  verdict: RedemptionVerdict;
  request: ScanRequest;
  scan: StoredScan;
  ticket?: Ticket;
  /** The ticket's units of the add-on after the redemption. */
  addOn?: TicketAddOn;
}

/**
 * Redeems one unit, and resolves when the redemption and its verdict are on disk.
 * @throws {StorageError} if the redemption cannot be stored. The server has not seen it either.
 * @throws {NotReadyError}
 */
export function redeem(request: ScanRequest, addOnId: string): Promise<RedemptionOutcome> {
  return withReadyDevice(async (device) => {
    const { verdict, ticket } = await judgeRedemption(device, request, addOnId);
    // Until the server has this device's earlier redemptions, it would hand their units out again.
    const mustQueue = (await ownRedemptions(ticket)).some(
      ({ stage, input }) => stage === "queued" && (!input.isUndone || input.undoes),
    );
    const text = request.text ?? "";
    const input = {
      action: "redeem",
      addOnId,
      code: parseShortCode(text) ?? parseTicketCode(text)?.text,
      ticketId: request.ticket?.id,
      // The server can accept it after the device has stopped waiting. The upload cancels it then.
      isUndone: verdict !== "accepted",
    } as const;
    const scan = await write((transaction) => append(transaction, input, ticket?.id));
    const local = { verdict, request, scan, ticket };
    const canAsk = !mustQueue && (input.code ?? input.ticketId);
    const outcome = canAsk ? await askServer(device, local) : local;
    const addOns = await currentAddOns(outcome.ticket);
    return { ...outcome, addOn: addOns.find(({ id }) => id === addOnId) };
  });
}

/** Records the reversal of an accepted redemption. */
export function undoRedemption({ input, ticketId }: StoredScan): Promise<StoredScan> {
  const undo = { ...input, undoes: input.id, isUndone: true };
  return withReadyDevice(() => write((transaction) => append(transaction, undo, ticketId)));
}

/** Returns a ticket's add-ons with this device's redemptions that the ticket does not yet include. */
export async function currentAddOns(ticket: Ticket | undefined): Promise<TicketAddOn[]> {
  const own = (await ownRedemptions(ticket)).filter(({ stage }) => stage !== "synced");
  const undoneIds = own.flatMap(({ input }) => (input.isUndone ? (input.undoes ?? input.id) : []));
  return (ticket?.addOns ?? []).map((addOn) => {
    const added = own
      .filter(({ input }) => input.addOnId === addOn.id && !input.isUndone)
      .filter(({ input }) => !addOn.redemptions.some(({ id }) => id === input.id))
      .map(({ input }) => ({ id: input.id, at: input.deviceTime + input.clockOffset }));
    const redemptions = [...addOn.redemptions, ...added].filter(
      ({ id }) => !undoneIds.includes(id),
    );
    return { ...addOn, redemptions };
  });
}

export function unitsLeft({ quantity, redemptions }: TicketAddOn): number {
  return Math.max(quantity - redemptions.length, 0);
}

/** The server's `ticket_verdict`: gates, closing times and the holder's presence do not matter. */
async function judgeRedemption(
  device: Device,
  { text, ticket: selected }: ScanRequest,
  addOnId: string,
): Promise<Pick<RedemptionOutcome, "verdict" | "ticket">> {
  const config = {
    ...device.config,
    device: { ...device.config.device, gateId: "" },
    rules: { ...device.config.rules, reentry: "free", validUntil: undefined },
  } as const;
  const request = { action: "in", text, ticket: selected } as const;
  const { verdict, ticket } = await judgeLocally({ ...device, config }, request);
  if (verdict !== "accepted" && verdict !== "cut-off") return { verdict, ticket };
  const addOn = (await currentAddOns(ticket)).find(({ id }) => id === addOnId);
  if (!addOn) return { verdict: "not-bought", ticket };
  return { verdict: unitsLeft(addOn) ? "accepted" : "redeemed", ticket };
}

/** Returns the server's outcome, or `local` if that outcome cannot be obtained and stored. */
async function askServer(device: Device, local: RedemptionOutcome): Promise<RedemptionOutcome> {
  const queued = local.scan;
  try {
    const { verdict, ticket } = await requestRedemption(tokenOf(device), queued.input);
    const scan: StoredScan = {
      ...queued,
      input: { ...queued.input, isUndone: verdict !== "accepted", isOnline: true },
      stage: "sent",
      ticketId: queued.ticketId ?? ticket?.id,
    };
    await write(async (transaction) => {
      await transaction.objectStore("scans").put(scan);
      // The next redemption may be offline, and must know those of the other devices.
      if (ticket) await remember(transaction, ticket);
    });
    return { ...local, verdict, ticket, scan };
  } catch (error) {
    if (!(await stopIfRejected(error))) return local;
    await write((transaction) => transaction.objectStore("scans").delete(queued.input.sequence));
    throw new NotReadyError();
  }
}

async function ownRedemptions(ticket: Ticket | undefined): Promise<StoredScan[]> {
  if (!ticket) return [];
  const scans = await (await database()).getAllFromIndex("scans", "ticketId", ticket.id);
  return scans.filter(({ input }) => input.action === "redeem");
}
