/** The form model for promo codes. An empty number input has the value "". */
import { ref, watch, type Ref } from "vue";
import { MAX_TICKETS } from "@/ticketing/offers";
import { fromInput, toInput } from "@/workspace/door/times";
import type { PromoCode } from "@/workspace/selling/queries";

export const DISCOUNT_KINDS = ["percent", "amount", "none"] as const;

export interface CodeDraft {
  discountKind: (typeof DISCOUNT_KINDS)[number];
  percentOff: number | "";
  amountOff: number | null;
  ticketTypeIds: string[];
  /** A standing code has a currency of its own, and one name of a ticket type per line. */
  currency: string;
  ticketTypeNames: string;
  maxUses: number | "";
  maxUsesPerBuyer: number | "";
  maxTicketsPerOrder: number | "";
  /** The start and the end are in the venue's local time. */
  startsAt: string;
  endsAt: string;
  reservedTypeId: string;
  reservedQuantity: number | "";
}

export function toDraft(code: PromoCode | undefined, timeZone: string): CodeDraft {
  const otherKind = code?.amountOff ? "amount" : "none";
  return {
    discountKind: !code || code.percentOff ? "percent" : otherKind,
    percentOff: code?.percentOff ?? "",
    amountOff: code?.amountOff?.amount ?? null,
    ticketTypeIds: [...(code?.ticketTypeIds ?? [])],
    currency: code?.amountOff?.currency ?? "",
    ticketTypeNames: code?.ticketTypeNames?.join("\n") ?? "",
    maxUses: code?.maxUses ?? "",
    maxUsesPerBuyer: code?.maxUsesPerBuyer ?? "",
    maxTicketsPerOrder: code?.maxTicketsPerOrder ?? "",
    startsAt: toInput(code?.startsAt, timeZone),
    endsAt: toInput(code?.endsAt, timeZone),
    reservedTypeId: code?.reservation?.ticketTypeId ?? "",
    reservedQuantity: code?.reservation?.quantity ?? "",
  };
}

/** Returns the tickets per order that the API gives a code by default, or "" for no limit. */
function defaultTicketLimit(draft: CodeDraft): number | "" {
  const isSingleUse = draft.maxUses === 1;
  if (isSingleUse && reservedType(draft) && draft.reservedQuantity)
    return Math.min(draft.reservedQuantity, MAX_TICKETS);
  const isFree = draft.discountKind === "percent" && draft.percentOff === 100;
  return isFree || (isSingleUse && draft.discountKind !== "amount") ? 1 : "";
}

/**
 * Returns the form's draft. Its tickets per order follow their default while they equal it.
 * The limit of a stored code changes only when the organizer edits it.
 */
export function useCodeDraft(initial: CodeDraft, isNew = true): Ref<CodeDraft> {
  const draft = ref(initial);
  if (!isNew) return draft;
  watch(
    () => defaultTicketLimit(draft.value),
    (limit, previous = "") => {
      if (draft.value.maxTicketsPerOrder === previous) draft.value.maxTicketsPerOrder = limit;
    },
    { immediate: true, flush: "sync" },
  );
  return draft;
}

/** Returns the request fields that single codes and batches share. */
export function rulesBody(draft: CodeDraft, timeZone: string, stored?: PromoCode) {
  const names = draft.ticketTypeNames
    .split("\n")
    .map((name) => name.trim())
    .filter(Boolean);
  return {
    percentOff: (draft.discountKind === "percent" && draft.percentOff) || null,
    amountOff: (draft.discountKind === "amount" && draft.amountOff) || null,
    ticketTypeIds: draft.ticketTypeIds,
    ticketTypeNames: names.length ? names : undefined,
    currency: (draft.discountKind === "amount" && draft.currency) || undefined,
    // An omitted limit can default to 1, so no limit must be an explicit null.
    maxUses: draft.maxUses || null,
    maxUsesPerBuyer: draft.maxUsesPerBuyer || null,
    maxTicketsPerOrder: draft.maxTicketsPerOrder || null,
    startsAt: fromInput(draft.startsAt, timeZone, stored?.startsAt),
    endsAt: fromInput(draft.endsAt, timeZone, stored?.endsAt),
  };
}

/** Returns the type to reserve, which must be one of the code's types, or "" if it has none. */
export function reservedType({ ticketTypeIds, reservedTypeId }: CodeDraft): string {
  return ticketTypeIds.includes(reservedTypeId) ? reservedTypeId : (ticketTypeIds[0] ?? "");
}

/** Returns the request fields of a single code, which can also reserve tickets. */
export function codeBody(draft: CodeDraft, timeZone: string, stored?: PromoCode) {
  const ticketTypeId = reservedType(draft);
  const quantity = draft.reservedQuantity;
  const reservation = ticketTypeId && quantity ? { ticketTypeId, quantity } : null;
  return { ...rulesBody(draft, timeZone, stored), reservation };
}

/** Returns an update that changes only `isDisabled`. The API resets the fields that are omitted. */
export function toggledBody(code: PromoCode) {
  return { ...codeBody(toDraft(code, "UTC"), "UTC", code), isDisabled: !code.isDisabled };
}
