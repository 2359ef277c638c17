/** API calls that read and change promoters. */
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { eventParams } from "@/workspace/door/queries";
import { isStanding, standingParams, type Scope } from "@/workspace/selling/scope";

type Schemas = components["schemas"];

const OF_EVENT = "/events/{event_id}/promoters";
const STANDING = "/organizations/{organization_id}/promoters";

export function fetchPromoters(scope: Scope) {
  return isStanding(scope)
    ? body(ticketing.GET(STANDING, { params: standingParams(scope) }))
    : body(ticketing.GET(OF_EVENT, { params: eventParams(scope) }));
}

export function addPromoter(scope: Scope, promoter: Schemas["PromoterInput"]) {
  return isStanding(scope)
    ? body(ticketing.POST(STANDING, { params: standingParams(scope), body: promoter }))
    : body(ticketing.POST(OF_EVENT, { params: eventParams(scope), body: promoter }));
}

export function updatePromoter(scope: Scope, id: string, change: Schemas["PromoterChange"]) {
  if (isStanding(scope)) {
    const params = { path: { organization_id: scope.organizationId, promoter_id: id } };
    return body(ticketing.PUT(`${STANDING}/{promoter_id}`, { params, body: change }));
  }
  const params = { path: { event_id: scope, promoter_id: id } };
  return body(ticketing.PUT(`${OF_EVENT}/{promoter_id}`, { params, body: change }));
}

export function replaceSecret(scope: Scope, id: string) {
  if (isStanding(scope)) {
    const params = { path: { organization_id: scope.organizationId, promoter_id: id } };
    return body(ticketing.POST(`${STANDING}/{promoter_id}/secret`, { params }));
  }
  const params = { path: { event_id: scope, promoter_id: id } };
  return body(ticketing.POST(`${OF_EVENT}/{promoter_id}/secret`, { params }));
}

export function removePromoter(scope: Scope, id: string) {
  if (isStanding(scope)) {
    const params = { path: { organization_id: scope.organizationId, promoter_id: id } };
    return body(ticketing.DELETE(`${STANDING}/{promoter_id}`, { params }));
  }
  const params = { path: { event_id: scope, promoter_id: id } };
  return body(ticketing.DELETE(`${OF_EVENT}/{promoter_id}`, { params }));
}
