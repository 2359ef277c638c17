/** Builds same-origin URLs for the resized images of the media service. */
import { reactive } from "vue";

const WIDTHS = [320, 640, 1280] as const;

/** When each image was replaced from this tab, keyed by event or user ID. */
const replacedAt = reactive(new Map<string, number>());

/** Changes the image URLs of an event or user, so that the browser fetches the new image. */
export function bustImageCache(id: string): void {
  replacedAt.set(id, Date.now());
}

/** Returns the URL of a media service image at a given width. Other URLs are returned unchanged. */
export function imageUrl(url: string, width: (typeof WIDTHS)[number]): string {
  const { hostname, pathname, searchParams } = new URL(url, location.href);
  if (!hostname.startsWith("media.")) return url;
  searchParams.set("width", String(width));
  const version = replacedAt.get(pathname.split("/")[2] ?? "");
  if (version) searchParams.set("v", String(version));
  return `/api/media${pathname}?${searchParams}`;
}

/** Returns a `srcset` value with all available image widths. */
export function imageSrcset(url: string): string {
  return WIDTHS.map((width) => `${imageUrl(url, width)} ${width}w`).join(", ");
}
