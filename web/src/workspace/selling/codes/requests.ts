/** API calls that read, change and export promo codes. */
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { openLink, PREFER_LINK } from "@/site/downloads";
import { eventParams } from "@/workspace/door/queries";
import { isStanding, standingParams, type Scope } from "@/workspace/selling/scope";

type Schemas = components["schemas"];

const OF_EVENT = "/events/{event_id}/promo-codes";
const STANDING = "/organizations/{organization_id}/promo-codes";

export function fetchCodes(
  scope: Scope,
  query: { prefix?: string; limit: number; cursor?: string },
  signal: AbortSignal,
) {
  return isStanding(scope)
    ? body(ticketing.GET(STANDING, { params: standingParams(scope, query), signal }))
    : body(ticketing.GET(OF_EVENT, { params: { ...eventParams(scope), query }, signal }));
}

/** Omits the currency, because an event's code always has the event's current one. */
function forEvent<Terms extends { currency?: string | null }>(terms: Terms): Terms {
  return { ...terms, currency: undefined };
}

export function createCode(scope: Scope, code: Schemas["PromoCodeInput"]) {
  return isStanding(scope)
    ? body(ticketing.POST(STANDING, { params: standingParams(scope), body: code }))
    : body(ticketing.POST(OF_EVENT, { params: eventParams(scope), body: forEvent(code) }));
}

export function generateCodes(scope: Scope, batch: Schemas["PromoCodeBatchInput"], key: string) {
  const header = { "Idempotency-Key": key };
  if (isStanding(scope)) {
    const params = { ...standingParams(scope), header };
    return body(ticketing.POST(`${STANDING}/batches`, { params, body: batch }));
  }
  const params = { ...eventParams(scope), header };
  return body(ticketing.POST(`${OF_EVENT}/batches`, { params, body: forEvent(batch) }));
}

export function updateCode(scope: Scope, codeId: string, change: Schemas["PromoCodeChange"]) {
  if (isStanding(scope)) {
    const params = { path: { organization_id: scope.organizationId, code_id: codeId } };
    return body(ticketing.PUT(`${STANDING}/{code_id}`, { params, body: change }));
  }
  const params = { path: { event_id: scope, code_id: codeId } };
  return body(ticketing.PUT(`${OF_EVENT}/{code_id}`, { params, body: forEvent(change) }));
}

export function deleteCode(scope: Scope, codeId: string) {
  if (isStanding(scope)) {
    const params = { path: { organization_id: scope.organizationId, code_id: codeId } };
    return body(ticketing.DELETE(`${STANDING}/{code_id}`, { params }));
  }
  const params = { path: { event_id: scope, code_id: codeId } };
  return body(ticketing.DELETE(`${OF_EVENT}/{code_id}`, { params }));
}

/** Downloads all codes of a scope, or those of one batch, as a CSV file. */
export function downloadCodes(scope: Scope, batchId?: string): Promise<boolean> {
  const headers = PREFER_LINK;
  if (isStanding(scope)) {
    const params = standingParams(scope, { batchId });
    return openLink(ticketing.GET(`${STANDING}/csv`, { params, headers }));
  }
  const params = { ...eventParams(scope), query: { batchId } };
  return openLink(ticketing.GET(`${OF_EVENT}/csv`, { params, headers }));
}
