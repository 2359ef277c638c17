<script setup lang="ts">
/** The checkout form: ticket quantities, attendee names, the total and the buyer's details. */
import { useMutation } from "@pinia/colada";
import { computed, nextTick, ref, useId, useTemplateRef, watch, watchEffect } from "vue";
import { ApiError } from "@/api/errors";
import { t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { formatTime } from "@/kit/time";
import AddOnFields from "@/ticketing/add-ons/AddOnFields.vue";
import { useAddOns } from "@/ticketing/add-ons/queries";
import ConsentBoxes from "@/ticketing/audience/ConsentBoxes.vue";
import AttendeeNames from "@/ticketing/buying/AttendeeNames.vue";
import { currentCart } from "@/ticketing/buying/cart";
import CheckoutAccount, { type Mode } from "@/ticketing/buying/CheckoutAccount.vue";
import CheckoutTotal from "@/ticketing/buying/CheckoutTotal.vue";
import { checkoutErrorMessage } from "@/ticketing/buying/errors";
import { withinLimits, type Limits } from "@/ticketing/buying/limits";
import type { PromoCodeState } from "@/ticketing/buying/promoCode";
import PromoCodeField from "@/ticketing/buying/PromoCodeField.vue";
import { usePromotion } from "@/ticketing/buying/promotion";
import { buy, currentHold, heldItems, isUnordered, resumesHold } from "@/ticketing/buying/purchase";
import QuantityField from "@/ticketing/buying/QuantityField.vue";
import { useQuote } from "@/ticketing/buying/quote";
import { defaultItems, quantityOf, useSelection, withQuantity } from "@/ticketing/buying/selection";
import TicketOffer from "@/ticketing/buying/TicketOffer.vue";
import { useCart } from "@/ticketing/buying/useCart";
import { useResumeWhenVerified } from "@/ticketing/buying/verification";
import { requestGuestCode } from "@/ticketing/guest-checkout/api";
import { forgetGuestBuyer, useGuestBuyer } from "@/ticketing/guest-checkout/storage";
import { MAX_TICKETS, maxQuantity, typeName, type BuyerTicketType } from "@/ticketing/offers";
import CurrencyChoice from "@/ticketing/prices/CurrencyChoice.vue";
import EventRefundPolicy from "@/ticketing/prices/EventRefundPolicy.vue";
import { partyItems, type Party } from "@/ticketing/tables/party";
import CheckoutQuestions from "@/ticketing/questions/CheckoutQuestions.vue";
import type { TicketType } from "@/ticketing/types";
import { useActiveEntries } from "@/ticketing/waiting-list/queries";
import { session, signOut, userId } from "@/users/session";
import TermsNotice from "@/users/sign-in/TermsNotice.vue";
import { needsVerification } from "@/users/verification";
import VerifyEmail from "@/users/VerifyEmail.vue";

const {
  eventId,
  types,
  promo,
  party = undefined,
  linkLimits = undefined,
} = defineProps<{
  eventId: string;
  types: BuyerTicketType[];
  promo: PromoCodeState;
  /** The party of a table. It decides the tickets, and has no cart and no promo code. */
  party?: Party;
  /** The event's limits, if the selection comes from a link and must be reduced to them. */
  linkLimits?: Limits;
}>();
const emit = defineEmits<{ changed: [] }>();

/** The ticket types, with the buyer's own held tickets counted as available. */
const offered = computed(() =>
  types.map((type) => {
    const inCart = currentCart(eventId)?.typeIds.filter((id) => id === type.id).length ?? 0;
    const heldCount = quantityOf(heldItems(eventId), type.id) || inCart;
    return { ...type, availableQuantity: type.availableQuantity + heldCount };
  }),
);
const form = useTemplateRef("form");
const payButton = useTemplateRef("payButton");
const refundPolicy = useTemplateRef<InstanceType<typeof EventRefundPolicy>>("refundPolicy");
const questions = useTemplateRef<InstanceType<typeof CheckoutQuestions>>("questions");
const defaults = defaultItems(types);
const items = useSelection(eventId, structuredClone(defaults));
// Storing the items creates an equal `party` again, so watching the object would never end.
watch(
  [() => party?.zone.id, () => party?.rate.id, () => party?.size],
  () => party && (items.value = partyItems(party, items.value)),
  { immediate: true },
);
const isReduced = ref(false);
watch(
  () => linkLimits !== undefined,
  () => {
    if (!linkLimits) return;
    const allowed = withinLimits(items.value, offered.value, linkLimits);
    isReduced.value = allowed.length < items.value.length;
    if (isReduced.value) items.value = allowed;
  },
  { immediate: true },
);
const isSubmitted = ref(false);
const isWaiting = ref(false);
const currency = computed(() => types[0]?.currency ?? "USD");
const hasTickets = computed(() => items.value.length > 0 || offered.value.some(maxQuantity));
const guest = useGuestBuyer();
const mode = ref<Mode>("guest");
const formId = useId();
const guestFormId = useId();
const needsDetails = computed(() => !userId.value && hasTickets.value);
// A visitor who has chosen on the event page only needs the two fields, so these come first.
const hasDetailsFirst = items.value.length > 0;
// The checkboxes follow the address. They do not move after a sign-in, which would untick them.
const hasConsentFirst = hasDetailsFirst && !userId.value;
/** The forms for signing in, registering and entering a code have their own button. */
const hasMainButton = computed(
  () => userId.value !== "" || (mode.value === "guest" && !guest.value.address.confirmationId),
);
const promotion = usePromotion();
const code = computed(() => {
  if (party) return undefined;
  // A code no longer passes the check if the buyer's own hold has its last use.
  const hold = currentHold(eventId);
  const heldCode = hold?.promotion?.code;
  const isHeld =
    hold && heldCode === promo.code.value.toUpperCase() && resumesHold(hold, items.value, heldCode);
  return isHeld ? heldCode : promo.benefit.value?.code;
});
const addOnQuery = useAddOns(eventId);
const addOns = computed(() =>
  addOnQuery.data.value?.filter(({ price }) => price.currency === currency.value),
);
const pricing = useQuote(
  eventId,
  () => types,
  () => items.value,
  () => code.value,
  () => addOns.value ?? [],
);
const { quote, total, reserved } = pricing;

const submitLabel = computed(() =>
  t(
    items.value.length && !total.value
      ? party
        ? "tables.book"
        : "ticketing.getFree"
      : "ticketing.pay",
  ),
);

const { mutate, error, isLoading, reset } = useMutation({
  mutation: async () => {
    // The buyer can change the selection while the quote is loading.
    const selection = items.value;
    const answers = questions.value?.read();
    const sentPromotion = { ...promotion.value, code: code.value };
    // A quote that arrives after the click may contain a policy that the buyer has not seen.
    const expectedRefundPolicy = total.value ? refundPolicy.value?.tiers : undefined;
    const expectedTotal = await pricing.confirmTotal();
    const shownTerms = { expectedTotal, expectedCurrency: currency.value, expectedRefundPolicy };
    const onWait = () => (isWaiting.value = true);
    return withGuestFallbacks(() =>
      buy(eventId, selection, onWait, shownTerms, sentPromotion, answers),
    );
  },
  onSuccess: (hold) => hold && location.assign(hold.url),
  onError: (failure) => {
    if (failure instanceof ApiError && ["answers", "confirmedAge"].includes(failure.field))
      void questions.value?.reload();
    if (!(failure instanceof ApiError && [404, 409].includes(failure.status))) return;
    emit("changed");
    pricing.refetch();
    void addOnQuery.refetch();
    void refundPolicy.value?.refetch();
  },
  onSettled: () => (isWaiting.value = false),
});

const cart = useCart(eventId, {
  // An unpaid order or a waiting list offer already holds the tickets.
  items: () =>
    party || currentHold(eventId) || heldItems(eventId).length || types.some(({ offer }) => offer)
      ? []
      : items.value,
  code: () => code.value,
  isBusy: () => isLoading.value,
  onChange: () => emit("changed"),
});
const emailError = computed(() =>
  error.value instanceof ApiError && error.value.status === 400 && error.value.field === "email"
    ? t("users.invalidEmail")
    : "",
);
const accountProps = computed(() => ({
  eventId,
  guestFormId,
  submitLabel: submitLabel.value,
  emailError: emailError.value,
  needsEmail: !guest.value.offerToken,
  proceed,
}));

const entries = useActiveEntries(eventId);
watch(
  () => entries.value.find(({ status }) => status === "offered")?.linkToken ?? undefined,
  (token) => (guest.value.offerToken = token),
  { immediate: true },
);
useResumeWhenVerified(
  () => needsVerification(error.value),
  () => isUnordered(eventId, items.value) && pay(),
);
watch(userId, (id) => {
  // The device's next user must not see a guest's details.
  guest.value = { name: "", address: { email: "" } };
  forgetGuestBuyer();
  if (!id) reset();
});
// Another code leads to another total, so the previous error no longer applies.
watch(promo.code, () => isLoading.value || reset());
watch(
  pricing.rejection,
  (rejection) => rejection?.code === "invalid-promo-code" && promo.refetch(),
);
// Offers load after the form has opened. Preselect each one once.
watch(
  () => types.flatMap(({ id, offer }) => (offer ? id : [])).join(),
  () => {
    if (!types.some(({ offer }) => offer)) return;
    // The buyer came for the offer, and has not chosen the default ticket.
    if (JSON.stringify(items.value) === JSON.stringify(defaults)) items.value = [];
    for (const type of types) {
      if (type.offer && !count(type)) setCount(type, type.offer.quantity);
    }
  },
  { immediate: true },
);
// Drop items of deleted ticket types, which no longer have a field for removing them.
watchEffect(() => {
  const stillOffered = items.value.filter((item) =>
    types.some(({ id }) => id === item.ticketTypeId),
  );
  if (stillOffered.length < items.value.length) items.value = stillOffered;
});

function count({ id }: TicketType): number {
  return quantityOf(items.value, id);
}

function setCount({ id }: TicketType, quantity: number): void {
  items.value = withQuantity(items.value, types, id, quantity);
}

function quantityError(type: TicketType): string {
  if (count(type) > maxQuantity(type))
    return t("ticketing.onlyAvailable", { count: maxQuantity(type) });
  const isFirst = type.id === offered.value.find(maxQuantity)?.id;
  if (isFirst && items.value.length > MAX_TICKETS)
    return t("ticketing.maxPerOrder", { count: MAX_TICKETS });
  return isSubmitted.value && isFirst && !items.value.length ? t("ticketing.chooseOne") : "";
}

/** Orders again without an expired guest token. Sends a code instead if the order needs one. */
async function withGuestFallbacks<T>(order: () => Promise<T>): Promise<T | undefined> {
  const { email, token } = guest.value.address;
  try {
    return await order();
  } catch (failure) {
    const code = failure instanceof ApiError ? failure.code : "";
    if (code === "invalid-guest-token" && token) {
      guest.value.address = { email };
      return withGuestFallbacks(order);
    }
    if (code !== "confirmation-required") throw failure;
    guest.value.address = await requestGuestCode(email, eventId);
  }
}

async function proceed(): Promise<void> {
  await nextTick();
  // The button is missing if the visitor left the page during the sign-in.
  if (!payButton.value) return;
  payButton.value.focus();
  await pay();
}

async function pay(): Promise<void> {
  isSubmitted.value = true;
  await questions.value?.load();
  await nextTick();
  const invalidField = form.value?.querySelector<HTMLElement>(
    ":is(.offers, .questions) [aria-invalid]",
  );
  if (invalidField) invalidField.focus();
  else if (items.value.length && !isLoading.value) mutate();
}
</script>

<template>
  <p v-if="isReduced" class="notice" role="status">{{ t("checkout.reduced") }}</p>
  <CheckoutAccount
    v-if="needsDetails && hasDetailsFirst"
    v-model:mode="mode"
    v-model:name="guest.name"
    v-model:address="guest.address"
    v-bind="accountProps"
  />
  <ConsentBoxes v-if="hasTickets && hasConsentFirst" :event-id="eventId" />
  <form :id="formId" ref="form" class="panel stack" novalidate @submit.prevent="userId && pay()">
    <h2 class="unseen">{{ t("ticketing.title") }}</h2>
    <ul v-if="!party" class="offers">
      <TicketOffer v-for="type in offered" :key="type.id" :type="type" :reserved="reserved">
        <QuantityField
          v-if="maxQuantity(type) || count(type)"
          :label="typeName(type.type)"
          :max="maxQuantity(type)"
          :error="quantityError(type)"
          :model-value="count(type)"
          @update:model-value="setCount(type, $event)"
        />
      </TicketOffer>
    </ul>
    <AddOnFields
      v-if="addOns && !party"
      v-model="items"
      :add-ons="addOns"
      :held="heldItems(eventId)"
    />
    <AttendeeNames v-if="items.length" v-model="items" :types="types" />
    <CheckoutQuestions
      ref="questions"
      :event-id="eventId"
      :items="items"
      :types="types"
      :shows-errors="isSubmitted"
    />
    <PromoCodeField
      v-if="!party && (!reserved?.promoCode || promo.benefit.value)"
      :promo="promo"
      :has-hold="heldItems(eventId).length > 0"
    />
    <CheckoutTotal
      v-if="hasTickets"
      :pricing="pricing"
      :currency="currency"
      :count="items.length"
      :types="types"
      :code="code"
    />
    <template v-if="hasTickets && (total > 0 || types.some(({ price }) => price > 0))">
      <CurrencyChoice :event-currency="currency" />
      <EventRefundPolicy
        ref="refundPolicy"
        :event-id="eventId"
        :quoted-tiers="quote?.refundPolicy"
      />
    </template>
    <p v-if="session && hasTickets" class="row apart small">
      <span class="quiet recipient">
        {{ t("checkout.recipient", { email: session.account.email ?? "" }) }}
      </span>
      <button type="button" class="button plain" @click="signOut">
        {{ t("checkout.switchAccount") }}
      </button>
    </p>
  </form>
  <CheckoutAccount
    v-if="needsDetails && !hasDetailsFirst"
    v-model:mode="mode"
    v-model:name="guest.name"
    v-model:address="guest.address"
    v-bind="accountProps"
  />
  <ConsentBoxes v-if="hasTickets && !hasConsentFirst" :event-id="eventId" />
  <div class="stack small" :class="{ 'pay-bar': hasMainButton && hasTickets }">
    <p v-if="isWaiting" class="notice" role="status">{{ t("ticketing.busy") }}</p>
    <VerifyEmail v-else-if="needsVerification(error)" @retry="pay" />
    <p v-else-if="error && !emailError && !pricing.rejection.value" class="notice bad" role="alert">
      {{ checkoutErrorMessage(error) }}
    </p>
    <template v-if="hasMainButton && hasTickets">
      <p class="row apart small">
        <strong class="number">
          {{ t("orders.ticketCount", { count: items.length }) }} ·
          {{ formatMoney(total, currency) }}
        </strong>
        <span v-if="cart" class="quiet">
          {{ t("checkout.heldUntil", { time: formatTime(new Date(cart.until).toISOString()) }) }}
        </span>
      </p>
      <button
        ref="payButton"
        :form="userId ? formId : guestFormId"
        class="button main"
        :aria-disabled="isLoading"
      >
        {{ submitLabel }}
      </button>
    </template>
    <TermsNotice v-if="needsDetails && mode === 'guest'" :text="t('guestCheckout.termsNotice')" />
  </div>
</template>

<style scoped>
.offers > :first-child {
  padding-block-start: 0;
}

.recipient {
  flex: 1 1 10rem;
  overflow-wrap: anywhere;
}

.pay-bar > .row {
  row-gap: 0;
}

/* On a low screen, such as a zoomed one, the bar would cover the form. */
@media (height >= 30rem) {
  .pay-bar {
    position: sticky;
    inset-block-end: var(--bar);
    z-index: 4;
    padding-block: var(--gap-small);
    background: var(--ground);
    border-block-start: 1px solid var(--line);
  }
}
</style>

<style>
/* Keep focused elements from scrolling under the sticky bar. */
@media (height >= 30rem) {
  html:has(.pay-bar) {
    scroll-padding-block-end: calc(var(--bar) + 10rem);
  }
}
</style>
