/** The box office routes of docs/door-protocol.md. Amounts are in minor units. */
import type { components } from "@/api/types/ticketing";
import { post } from "@/ticketing/scanner/api";

type Schemas = components["schemas"];

export type BoxOfficeState = Schemas["BoxOfficeState"];
export type Offer = Schemas["BoxOfficeOffer"];
export type Void = Schemas["BoxOfficeVoid"];
export type SaleLine = Schemas["BoxOfficeLineInput"];
export type EntryInput = Omit<Schemas["BoxOfficeEntryInput"], "isOnline"> & { isOnline?: boolean };
export type Tender = NonNullable<EntryInput["tender"]>;
export type VoidDecision = Omit<Schemas["BoxOfficeLeadDecisionInput"], "shiftId">;

export function requestState(token: string, shiftId: string | undefined, unsentEntries: number) {
  return post<BoxOfficeState>("box-office/sync", token, { shiftId, unsentEntries });
}

export function requestPayment(token: string, entry: EntryInput, timeoutMs: number) {
  return post<BoxOfficeState>("box-office/entries", token, entry, AbortSignal.timeout(timeoutMs));
}

export function uploadEntries(token: string, shiftId: string | undefined, entries: EntryInput[]) {
  const request = { entries, shiftId, deviceTime: Date.now() };
  return post<Schemas["BoxOfficeBatchView"]>("box-office/entry-batches", token, request);
}

export function sendDecision(token: string, shiftId: string | undefined, decision: VoidDecision) {
  return post<BoxOfficeState>("box-office/void-decisions", token, { ...decision, shiftId });
}
