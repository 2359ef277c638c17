/** Renders an event's ticket types and tables, with the links to the checkout. */
import type { Event } from "@/events/queries";
import { roomFor } from "@/ticketing/buying/limits";
import { formatSelection } from "@/ticketing/buying/linkedSelection";
import {
  includesFee,
  isUpcoming,
  maxQuantity,
  offerNotes,
  permittedTypes,
  phaseName,
  priceLabel,
  typeName,
} from "@/ticketing/offers";
import { describeZone } from "@/ticketing/tables/prices";
import type { Zone } from "@/ticketing/tables/zones";
import type { TicketType } from "@/ticketing/types";
import { canJoin } from "@/ticketing/waiting-list/rules";
import type { EventOffer, Sale } from "@/widget/api";
import { h, link, paragraph, type Child } from "@/widget/dom";
import { t } from "@/widget/language";
import { pagePath } from "@/widget/options";
import { siteUrl, type Context } from "@/widget/section";

/** The visitor's choices by ticket type ID. They outlast a reload of the data. */
export type Quantities = Map<string, number>;

function checkoutUrl(context: Context, query: Record<string, string>): string {
  return siteUrl(context, `${pagePath(context)}/tickets`, query);
}

function renderClosed(context: Context, event: Event, notice: string): Child[] {
  const { organizer } = event;
  const path = pagePath(organizer ? { kind: "organizer", id: organizer.userId } : { id: "" });
  const label = organizer ? t("event.moreFrom", { name: organizer.name }) : t("eventFilter.all");
  return [paragraph(notice, "notice"), link(siteUrl(context, path), label, "button")];
}

function renderType(type: TicketType, quantityField: Child): Child {
  const price = [priceLabel(type), phaseName(type)].filter(Boolean).join(" · ");
  const text = h(
    "div",
    { class: "text" },
    paragraph(typeName(type.type), "strong"),
    paragraph(type.isHidden && t("codeEntry.unlocked"), "date"),
    paragraph(price),
    paragraph(includesFee(type) && t("prices.includesFee"), "quiet"),
    paragraph(type.description, "quiet"),
    ...offerNotes(type).map((note) => paragraph(note, maxQuantity(type) ? "quiet" : "notice")),
  );
  return h("li", { class: "row" }, text, quantityField);
}

function renderZone(context: Context, zone: Zone): Child {
  const details = [paragraph(zone.name, "strong"), paragraph(describeZone(zone), "quiet")];
  const book = link(checkoutUrl(context, { zone: zone.id }), t("tables.book"), "button");
  book.append(h("span", { class: "unseen" }, ` ${zone.name}`));
  const action = zone.partySizes.length ? book : paragraph(t("tables.unavailable"), "quiet");
  return h("li", { class: "row" }, h("div", { class: "text" }, ...details), action);
}

function renderTypes(context: Context, { types, terms }: Sale, quantities: Quantities): Child[] {
  const permitted = permittedTypes(types, terms);
  const onSale = permitted.filter(maxQuantity);
  const largest = (type: TicketType) =>
    onSale.includes(type) ? roomFor(type, types, terms, () => 0) : 0;
  const quantityOf = (type: TicketType) =>
    Math.min(quantities.get(type.id) ?? Number(onSale.length === 1), largest(type));
  const buyUrl = () =>
    checkoutUrl(context, {
      tickets: formatSelection(onSale.map((type) => [type.id, quantityOf(type)])),
    });
  const isFree = onSale.every(({ price }) => !price);
  const label = t(isFree ? "ticketing.getWithoutPaying" : "ticketing.get");
  const buy = link(buyUrl(), label, "button main");
  // Opening the checkout holds tickets, which a crawler must not do.
  buy.relList.add("nofollow");

  const fields = new Map(onSale.map((type) => [type, quantityField(type)]));
  disableExcess();

  function disableExcess(): void {
    for (const [type, { options }] of fields) {
      const room = roomFor(type, types, terms, quantityOf);
      for (const option of options) option.disabled = option.index > room;
    }
  }

  function quantityField(type: TicketType): HTMLSelectElement {
    const options = Array.from({ length: largest(type) + 1 }, (_, count) =>
      h("option", {}, String(count)),
    );
    const field = h("select", { id: type.id, "aria-label": typeName(type.type) }, ...options);
    field.selectedIndex = quantityOf(type);
    field.onchange = () => {
      quantities.set(type.id, field.selectedIndex);
      buy.href = buyUrl();
      disableExcess();
    };
    return field;
  }

  const rows = types.map((type) => renderType(type, fields.get(type)));
  const eventUrl = siteUrl(context, pagePath(context));
  return [
    h("ul", {}, ...rows),
    paragraph(permitted.length < types.length && t("ticketing.paidSalesStopped"), "notice"),
    onSale.length > 0 && buy,
    types.some((type) => canJoin(type, terms)) && link(eventUrl, t("waitingList.join"), "button"),
    !onSale.length && types.some(isUpcoming) && link(eventUrl, t("saleAlert.request"), "button"),
  ];
}

export function renderTickets(
  context: Context,
  { event, sale }: EventOffer,
  quantities: Quantities,
): Child[] {
  if (event.status === "CANCELLED") return renderClosed(context, event, t("event.cancelledNotice"));
  if (!sale) {
    const notice = t(event.ongoing ? "event.ongoingNotice" : "event.endedNotice");
    return renderClosed(context, event, notice);
  }
  const { terms, types, zones, code } = sale;
  if (terms.salesStopped) return renderClosed(context, event, t("moderation.error.sales-stopped"));
  if (!types.length && !zones.length)
    return [paragraph(t(event.isFree ? "ticketing.freeEntry" : "ticketing.notSoldOnline"))];
  return [
    paragraph(code.ticketTypes && t("codeEntry.applied", { code: code.text }), "date"),
    ...(types.length ? renderTypes(context, sale, quantities) : []),
    zones.length > 0 &&
      h(
        "ul",
        { "aria-label": t("tables.title") },
        ...zones.map((zone) => renderZone(context, zone)),
      ),
  ];
}
