/** What promo codes and promoters belong to: one event, a series, or all of an organizer's events. */

/** The value of `?for=` that selects the whole organization. */
export const ALL_EVENTS = "all";

export interface Standing {
  organizationId: string;
  seriesId?: string | undefined;
}

/** A string is the ID of one event. */
export type Scope = string | Standing;

export function isStanding(scope: Scope): scope is Standing {
  return typeof scope !== "string";
}

export function scopeKey(scope: Scope): string {
  return isStanding(scope) ? (scope.seriesId ?? scope.organizationId) : scope;
}

/** Returns the parameters of a request that lists or adds standing items. */
export function standingParams<Query extends object>(scope: Standing, query?: Query) {
  const path = { organization_id: scope.organizationId };
  return { path, query: { ...query, seriesId: scope.seriesId } };
}
