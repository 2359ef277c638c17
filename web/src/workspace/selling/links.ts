/** Builds the links that organizers and promoters share. */
import type { Standing } from "@/workspace/selling/scope";

/**
 * Returns an event's short link, or its full link while the event has no short one.
 *
 * Neither has a language prefix, so each buyer gets their own language.
 */
export function shareUrl(
  { eventId, shortPath }: { eventId: string; shortPath?: string | null },
  promotion: { ref?: string; code?: string } = {},
): string {
  return withPromotion(shortPath ?? `/events/${eventId}`, promotion);
}

/** Returns the link to a series or a profile. It has the ID, because a handle or slug can change. */
export function permanentUrl(
  { organizationId, seriesId }: Standing,
  promotion: { ref?: string; code?: string },
): string {
  return withPromotion(seriesId ? `/series/${seriesId}` : `/users/${organizationId}`, promotion);
}

function withPromotion(path: string, { ref = "", code = "" }): string {
  const url = new URL(path, location.origin);
  if (ref) url.searchParams.set("ref", ref);
  if (code) url.searchParams.set("code", code);
  return url.href;
}

/** Suggests a promoter's `ref` for a name, such as `zoe-ng` for `Zoë Ng`. It can be empty. */
export function suggestRef(name: string): string {
  const letters = name.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
  return (letters.match(/[a-z\d]+/g) ?? []).join("-").slice(0, 40);
}
