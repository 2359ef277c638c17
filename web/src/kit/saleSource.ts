/**
 * The source of a sale in a URL: `?source=feed`, or `?source=campaign&campaign=<ID>` (ADR 129).
 *
 * The router's query carries it from page to page. The address bar does not show it, so that a
 * buyer who copies the URL does not pass it on.
 */
import type { LocationQuery } from "vue-router";

const LINK_SOURCES = ["feed", "search", "follow", "campaign", "widget"] as const;
/** The sources that only the site's own pages link to. */
const PAGE_SOURCES: unknown[] = ["feed", "search"];

export type LinkSource = (typeof LINK_SOURCES)[number];
export type SaleSource = { source?: LinkSource; campaign?: string };

/** Returns the source in a query. Invalid values are omitted. */
export function saleSourceOf(query: Partial<LocationQuery>): SaleSource {
  const source = LINK_SOURCES.find((name) => name === [query.source].flat()[0]);
  const campaign = [query.campaign].flat()[0] ?? "";
  if (source === "campaign" && /^[\w-]{1,64}$/.test(campaign)) return { source, campaign };
  return source ? { source } : {};
}

function withoutSource(href: string): string {
  const url = new URL(href);
  if (!saleSourceOf({ source: url.searchParams.get("source") }).source) return href;
  url.searchParams.delete("source");
  url.searchParams.delete("campaign");
  return url.href;
}

/** Moves the source from the address bar into the history entry. Call it after a navigation. */
export function hideSaleSource(): void {
  const href = withoutSource(location.href);
  const hrefWithSource = href === location.href ? undefined : location.href;
  if (hrefWithSource || savedHref())
    history.replaceState({ ...history.state, hrefWithSource }, "", href);
}

/** Puts a hidden source back, before the router reads the URL after a reload, Back or Forward. */
export function restoreSaleSource(): void {
  const href = savedHref();
  if (href && withoutSource(href) === location.href) history.replaceState(history.state, "", href);
}

/** Drops the source of a card's link that was copied, and then opened from outside the site. */
export function dropCopiedSaleSource(): void {
  const { pathname, searchParams } = new URL(location.href);
  // The payment page sends a buyer back to the checkout, with the source of their visit.
  const isReturn = pathname.endsWith("/tickets") || history.state !== null;
  const isFromSite = document.referrer.startsWith(`${location.origin}/`);
  if (PAGE_SOURCES.includes(searchParams.get("source")) && !isReturn && !isFromSite)
    history.replaceState(null, "", withoutSource(location.href));
}

function savedHref(): string | undefined {
  return (history.state as { hrefWithSource?: string } | null)?.hrefWithSource;
}
