/** A part of the widget that loads its own data, and always shows at least a message and a link. */
import { serverNow } from "@/kit/clock";
import { RejectedError } from "@/widget/api";
import { h, link, type Child } from "@/widget/dom";
import { selectLanguage, t } from "@/widget/language";
import { pagePath, pageUrl, type Options } from "@/widget/options";
import { origin } from "@/widget/site";

export interface Context extends Options {
  /** The language tag of the element or its nearest ancestor. */
  pageLanguage: string;
  /** Aborted when the element is removed or its attributes change. */
  signal: AbortSignal;
}

interface Source<Data> {
  load: () => Promise<Data>;
  render: (data: Data) => Child[];
  /** The times at which the data changes by itself. Without this function, it is loaded once. */
  changeTimes?: (data: Data) => number[];
}

const STALE_MS = 30_000;
// Spread the requests of visitors who wait for the same sale to open.
const JITTER_MS = 1_000 + Math.random() * 4_000;
// Longer delays overflow a timer.
const MAX_DELAY_MS = 2 ** 31 - 1;

/** Returns the URL of one of the site's pages, with the language, the promoter and the code. */
export function siteUrl(context: Context, path: string, query: Record<string, string> = {}) {
  const { pageLanguage, ref, code } = context;
  return pageUrl(`${origin}/${selectLanguage(pageLanguage)}${path}`, { ref, code, ...query });
}

export function section<Data>(context: Context, source: Source<Data>): HTMLElement {
  const element = h("div", { class: "stack", tabindex: "-1" });
  let data: Data | undefined;
  let requestedAt = 0;
  let timer: ReturnType<typeof setTimeout> | undefined;

  function show(content: () => Child[]): void {
    selectLanguage(context.pageLanguage);
    const next = h("div", { class: "stack" }, ...content());
    if (next.isEqualNode(element.firstChild)) return;
    const root = element.getRootNode() as ShadowRoot;
    const focused = element.contains(root.activeElement ?? null) && root.activeElement;
    element.replaceChildren(next);
    if (focused) (root.getElementById(focused.id) ?? element).focus({ preventScroll: true });
  }

  function showMessage(text: () => string, mayRetry = false): void {
    show(() => {
      const retry = h("button", { type: "button", class: "button" }, t("retry"));
      retry.onclick = () => void load();
      const page = link(siteUrl(context, pagePath(context)), t("widget.open"), "button main");
      return [
        h("p", { role: "status" }, text()),
        h("p", { class: "row" }, page, mayRetry && retry),
      ];
    });
  }

  function showData(shown: Data): void {
    show(() => source.render(shown));
    const now = serverNow();
    const times = source.changeTimes?.(shown).filter((time) => time > now) ?? [];
    clearTimeout(timer);
    if (!times.length || context.signal.aborted) return;
    const delay = Math.min(Math.min(...times) - now + JITTER_MS, MAX_DELAY_MS);
    timer = setTimeout(() => void load(), delay);
  }

  async function load(): Promise<void> {
    requestedAt = Date.now();
    if (!data) showMessage(() => t("widget.loading"));
    try {
      showData((data = await source.load()));
    } catch (error) {
      const isGone = error instanceof RejectedError;
      // The checkout verifies prices and stock, so outdated tickets are better than none.
      if (data && !isGone) return showData(data);
      data = undefined;
      showMessage(() => t(isGone ? "widget.notFound" : "widget.failed"), !isGone);
    }
  }

  function reloadIfStale(): void {
    if (!document.hidden && Date.now() - requestedAt > STALE_MS) void load();
  }

  const { signal } = context;
  signal.addEventListener("abort", () => clearTimeout(timer));
  if (source.changeTimes) document.addEventListener("visibilitychange", reloadIfStale, { signal });
  void load();
  return element;
}
