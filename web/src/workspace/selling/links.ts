/** Builds the links that organizers and promoters share. */

/**
 * Returns an event's short link, or its full link while the event has no short one.
 *
 * Neither has a language prefix, so each buyer gets their own language.
 */
export function shareUrl(
  { eventId, shortPath }: { eventId: string; shortPath?: string | null },
  { ref = "", code = "" } = {},
): string {
  const url = new URL(shortPath ?? `/events/${eventId}`, location.origin);
  if (ref) url.searchParams.set("ref", ref);
  if (code) url.searchParams.set("code", code);
  return url.href;
}

/** Suggests a promoter's `ref` for a name, such as `zoe-ng` for `Zoë Ng`. It can be empty. */
export function suggestRef(name: string): string {
  const letters = name.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
  return (letters.match(/[a-z\d]+/g) ?? []).join("-").slice(0, 40);
}
