/** Pictures in the sizes in which media has them, from the page's own origin. */
import { reactive } from "vue";

const WIDTHS = [320, 640, 1280] as const;

/** When pictures were replaced from this page, by the id in their path. */
const replaced = reactive(new Map<string, number>());

/** Has the pictures of an event or user asked for anew: a page keeps what it has by its address. */
export function noteReplaced(id: string): void {
  replaced.set(id, Date.now());
}

/** Returns where a picture of media is; others stay where they are. */
export function source(url: string, width: (typeof WIDTHS)[number]): string {
  const { hostname, pathname, searchParams } = new URL(url, location.href);
  if (!hostname.startsWith("media.")) return url;
  searchParams.set("width", String(width));
  const version = replaced.get(pathname.split("/")[2] ?? "");
  if (version) searchParams.set("v", String(version));
  return `/api/media${pathname}?${searchParams}`;
}

/** Returns what browsers choose from: every width that there is. */
export function sources(url: string): string {
  return WIDTHS.map((width) => `${source(url, width)} ${width}w`).join(", ");
}
