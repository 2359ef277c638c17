/** The element's attributes, and the links that follow from them. They are a public interface. */

const KINDS = ["event", "series", "organizer"] as const;
export const ATTRIBUTES = [...KINDS, "lang", "theme", "promoter", "code", "limit"];
const DEFAULT_LIMIT = 10;
// The largest page of the event search.
const MAX_LIMIT = 20;

export type Kind = (typeof KINDS)[number];

export interface Options {
  /** Missing if the element names nothing to show. */
  kind?: Kind;
  id: string;
  ref: string;
  code: string;
  limit: number;
}

/**
 * Reads an element's options.
 * @param pageQuery The host page's query string. Only its `ref` is used, because a `code` there can
 * be the secret of a sign-in.
 */
export function readOptions(
  attribute: (name: string) => string | null,
  pageQuery: string,
): Options {
  const read = (name: string) => attribute(name)?.trim() ?? "";
  const kind = KINDS.find(read);
  const limit = Number.parseInt(read("limit"));
  return {
    kind,
    id: kind ? read(kind) : "",
    // Other sites add a `ref` of their own to links, which must not replace the snippet's promoter.
    ref: read("promoter") || (new URLSearchParams(pageQuery).get("ref") ?? ""),
    code: read("code"),
    limit: limit > 0 ? Math.min(limit, MAX_LIMIT) : DEFAULT_LIMIT,
  };
}

/** Returns the path of the page that shows the same as the widget. */
export function pagePath({ kind, id }: Pick<Options, "kind" | "id">): string {
  const segment = encodeURIComponent(id);
  if (kind === "series") return `/series/${segment}/dates`;
  if (kind === "organizer") return `/users/${segment}`;
  return kind ? `/events/${segment}` : "/explore";
}

/** Returns a page's URL with the widget as its source. Empty parameters are omitted. */
export function pageUrl(page: string, parameters: Record<string, string>): string {
  const entries = Object.entries({ ...parameters, source: "widget" }).filter(([, value]) => value);
  return `${page}?${new URLSearchParams(entries)}`;
}
