/** Renders one event, or a list of events whose tickets load on request. */
import { priceLabel } from "@/events/priceLabel";
import type { Event } from "@/events/queries";
import { formatVenue } from "@/events/venueLabel";
import { imageUrl } from "@/kit/pictures";
import { formatDay, formatTimeRange } from "@/kit/time";
import { changeTimes } from "@/ticketing/offers";
import { loadEvent, loadOrganizer, loadSeries } from "@/widget/api";
import { h, link, paragraph, type Child } from "@/widget/dom";
import { t } from "@/widget/language";
import { pagePath } from "@/widget/options";
import { section, siteUrl, type Context } from "@/widget/section";
import { origin } from "@/widget/site";
import { renderTickets, type Quantities } from "@/widget/tickets";

function eventContext(context: Context, { eventId }: Event): Context {
  return { ...context, kind: "event", id: eventId };
}

function renderHeader(context: Context, event: Event, price = ""): Child {
  const url = siteUrl(context, pagePath(eventContext(context, event)));
  const poster =
    event.poster &&
    h("img", {
      // An image from another origin is otherwise requested with cookies.
      crossorigin: "anonymous",
      referrerpolicy: "no-referrer",
      loading: "lazy",
      alt: "",
      src: new URL(imageUrl(event.poster, 320), origin).href,
    });
  const day = event.ongoing ? t("event.ongoing") : formatDay(event);
  const age = event.minimumAge && `${event.minimumAge}+`;
  return h(
    "div",
    { class: "header" },
    poster,
    h(
      "div",
      { class: "text" },
      h("p", { class: "title" }, link(url, event.title || t("event.untitled"))),
      paragraph(`${day} · ${formatTimeRange(event)}`, "date"),
      paragraph([formatVenue(event), age].filter(Boolean).join(" · "), "quiet"),
      paragraph(price, "strong"),
    ),
  );
}

export function eventSection(context: Context, { hasHeader = true } = {}): HTMLElement {
  const quantities: Quantities = new Map();
  return section(context, {
    load: () => loadEvent(context.id, context.code),
    render(offer) {
      const checked = { ...context, code: offer.sale?.code.text ?? "" };
      return [
        hasHeader && renderHeader(checked, offer.event),
        ...renderTickets(eventContext(checked, offer.event), offer, quantities),
      ];
    },
    changeTimes: ({ sale }) => sale?.types.flatMap(changeTimes) ?? [],
  });
}

function renderRow(context: Context, event: Event): Child {
  const title = h("span", { class: "unseen" }, ` ${event.title}, ${formatDay(event)}`);
  const details = h("details", {}, h("summary", {}, t("ticketing.title"), title));
  const load = () =>
    details.append(eventSection(eventContext(context, event), { hasHeader: false }));
  details.addEventListener("toggle", load, { once: true });
  return h("li", {}, renderHeader(context, event, priceLabel(event)), details);
}

export function listSection(context: Context): HTMLElement {
  const load = context.kind === "series" ? loadSeries : loadOrganizer;
  return section(context, {
    load: () => load(context.id, context.limit),
    render: ({ events, hasMore }) => [
      events.length
        ? h("ul", { class: "events" }, ...events.map((event) => renderRow(context, event)))
        : paragraph(t("series.noNextNight")),
      (hasMore || !events.length) &&
        link(siteUrl(context, pagePath(context)), t("eventFilter.all"), "button"),
    ],
  });
}
