/** API calls that change and export promo codes. */
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { openLink, PREFER_LINK } from "@/site/downloads";
import { eventParams } from "@/workspace/door/queries";

type Schemas = components["schemas"];

export function createCode(eventId: string, code: Schemas["PromoCodeInput"]) {
  const params = eventParams(eventId);
  return body(ticketing.POST("/events/{event_id}/promo-codes", { params, body: code }));
}

export function generateCodes(eventId: string, batch: Schemas["PromoCodeBatchInput"], key: string) {
  const params = { ...eventParams(eventId), header: { "Idempotency-Key": key } };
  return body(ticketing.POST("/events/{event_id}/promo-codes/batches", { params, body: batch }));
}

export function updateCode(eventId: string, codeId: string, change: Schemas["PromoCodeChange"]) {
  const params = { path: { event_id: eventId, code_id: codeId } };
  return body(ticketing.PUT("/events/{event_id}/promo-codes/{code_id}", { params, body: change }));
}

export function deleteCode(eventId: string, codeId: string) {
  const params = { path: { event_id: eventId, code_id: codeId } };
  return body(ticketing.DELETE("/events/{event_id}/promo-codes/{code_id}", { params }));
}

/** Downloads all codes of an event, or those of one batch, as a CSV file. */
export function downloadCodes(eventId: string, batchId?: string): Promise<boolean> {
  const params = { ...eventParams(eventId), query: { batchId } };
  const request = ticketing.GET("/events/{event_id}/promo-codes/csv", {
    params,
    headers: PREFER_LINK,
  });
  return openLink(request);
}
