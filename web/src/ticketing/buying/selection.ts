/** The tickets selected in the checkout, which survive a reload and a sign-in. */
import { ref, watch, type Ref } from "vue";
import { tabStorage } from "@/kit/storage";
import {
  loadPurchase,
  saveSelection,
  visitorSelectionKey,
  type Item,
} from "@/ticketing/buying/purchase";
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
    if (!userId.value) return tabStorage.setItem(visitorKey, JSON.stringify(items.value));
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

function withoutNames(items: Item[]): Item[] {
  return items.map((item) => ({ ...item, attendeeName: "" }));
}
