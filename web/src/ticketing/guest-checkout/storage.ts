/** A guest buyer's details and guest token. They are in sessionStorage, so they end with the tab. */
import { ref, watch, type Ref } from "vue";
import { tabStorage } from "@/kit/storage";

/** An email address and the progress of its confirmation. */
export interface GuestAddress {
  email: string;
  /** Set while a code is awaited. */
  confirmationId?: string;
  /** The guest token, once the address is confirmed. The server rejects it after one hour. */
  token?: string;
}

export interface GuestBuyer {
  name: string;
  address: GuestAddress;
  /** The link of a waiting list entry with an offer. It proves the address that joined the list. */
  offerToken?: string;
}

const BUYER_KEY = "guest-buyer";

export function loadGuestBuyer(): GuestBuyer {
  const stored = tabStorage.getJson<GuestBuyer>(BUYER_KEY);
  return stored ?? { name: "", address: { email: "" } };
}

/** Returns the guest buyer and stores every change, since a phone may reload the tab meanwhile. */
export function useGuestBuyer(): Ref<GuestBuyer> {
  const buyer = ref(loadGuestBuyer());
  const save = () => tabStorage.setItem(BUYER_KEY, JSON.stringify(buyer.value));
  watch(buyer, save, { deep: true, flush: "sync" });
  return buyer;
}

export function forgetGuestBuyer(): void {
  tabStorage.removeItem(BUYER_KEY);
}
