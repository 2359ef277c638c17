/** The tickets selected on the event page or in the checkout, which survive a reload and a sign-in. */
import { computed, ref, watch, type Ref } from "vue";
import { useRoute, useRouter } from "vue-router";
import { tabStorage } from "@/kit/storage";
import { parseSelection } from "@/ticketing/buying/linkedSelection";
import {
  loadPurchase,
  saveSelection,
  visitorSelectionKey,
  type Item,
} from "@/ticketing/buying/purchase";
import { maxQuantity, type BuyerTicketType } from "@/ticketing/offers";
import { isTable } from "@/ticketing/tables/party";
import { userId } from "@/users/session";

/**
 * Returns the selected tickets and stores every change. A visitor's selection is in sessionStorage,
 * and moves to user storage when the visitor signs in.
 */
export function useSelection(eventId: string, defaultItems: Item[]): Ref<Item[]> {
  const visitorKey = visitorSelectionKey(eventId);
  const visitorItems = tabStorage.getJson<Item[]>(visitorKey);
  const items = ref(visitorItems ?? loadPurchase(eventId)?.items ?? defaultItems);

  function save(): void {
    if (!userId.value) return void tabStorage.setItem(visitorKey, JSON.stringify(items.value));
    saveSelection(eventId, items.value);
    tabStorage.removeItem(visitorKey);
  }

  if (visitorItems) save();
  watch(items, save, { deep: true });
  let hidden: { ownerId: string; items: Item[] } | undefined;
  watch(userId, (id, previousId) => {
    if (!id) {
      // The device's next user must not see the attendee names. Their owner gets them back.
      hidden = { ownerId: previousId, items: items.value };
      items.value = withoutNames(items.value);
    } else if (
      hidden?.ownerId === id &&
      JSON.stringify(items.value) === JSON.stringify(withoutNames(hidden.items))
    ) {
      items.value = hidden.items;
    }
    save();
  });
  return items;
}

/**
 * Moves a link's selection from the URL into storage, so that a reload preserves later changes.
 * Returns whether the link has a selection.
 */
export function useLinkedSelection(eventId: string): boolean {
  const route = useRoute();
  const { tickets, ...query } = route.query;
  if (tickets === undefined) return false;
  const items = parseSelection(String(tickets));
  if (items.length) tabStorage.setItem(visitorSelectionKey(eventId), JSON.stringify(items));
  void useRouter().replace({ query });
  return items.length > 0;
}

/** Returns the event page's selection. It is stored for the checkout only once it is changed. */
export function usePreselection(eventId: string, types: () => BuyerTicketType[]): Ref<Item[]> {
  const key = visitorSelectionKey(eventId);
  const chosen = ref(tabStorage.getJson<Item[]>(key));
  return computed({
    get: () => {
      const items = chosen.value ?? loadPurchase(eventId)?.items;
      return items && !isTable(items) ? items : defaultItems(types());
    },
    set: (items) => {
      chosen.value = items;
      tabStorage.setItem(key, JSON.stringify(items));
    },
  });
}

/** Preselects the waiting list's offers, or one ticket if exactly one ticket type is on sale. */
export function defaultItems(types: BuyerTicketType[]): Item[] {
  const offered = types.flatMap(({ id, offer }) => newItems(id, offer?.quantity ?? 0));
  const [type, ...others] = types.filter(maxQuantity);
  return offered.length || !type || others.length ? offered : newItems(type.id, 1);
}

export function quantityOf(items: Item[], typeId: string): number {
  return items.filter(({ ticketTypeId }) => ticketTypeId === typeId).length;
}

/** Changes the quantity of one type, and preserves the order of the types and the entered names. */
export function withQuantity(
  items: Item[],
  types: BuyerTicketType[],
  typeId: string,
  quantity: number,
): Item[] {
  return types.flatMap(({ id }) => {
    const ofType = items.filter(({ ticketTypeId }) => ticketTypeId === id);
    return id === typeId ? [...ofType, ...newItems(id, quantity)].slice(0, quantity) : ofType;
  });
}

function newItems(ticketTypeId: string, length: number): Item[] {
  return Array.from({ length }, () => ({ ticketTypeId, attendeeName: "" }));
}

function withoutNames(items: Item[]): Item[] {
  return items.map((item) => ({ ...item, attendeeName: "" }));
}
