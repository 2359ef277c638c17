<script setup lang="ts">
/** Shows the ticket that a transfer link offers. The token is in the URL fragment. */
import { computed, ref, watch } from "vue";
import { useRoute, useRouter } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { locale, t } from "@/kit/language";
import { tabStorage } from "@/kit/storage";
import { formatDateTime, formatTimeRange, parseUtc } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { isKind } from "@/ticketing/guest-checkout/deviceOrders";
import { rememberEmailedLink } from "@/ticketing/guest-checkout/deviceTickets";
import { typeName } from "@/ticketing/offers";
import AcceptForm from "@/ticketing/transfers/AcceptForm.vue";
import { useTransferPreview } from "@/ticketing/transfers/queries";
import { session } from "@/users/session";

const STORAGE_KEY = "ticket-transfer";

const route = useRoute();
const router = useRouter();
const token = ref(tabStorage.getItem(STORAGE_KEY) ?? "");
const returnHere = computed(() => ({ next: route.path }));

// Move the token to storage. In the sign-in page's `next` parameter, it would reach server logs.
watch(
  () => route.hash,
  (hash) => {
    if (!hash || hash === "#content") return;
    token.value = hash.slice(1);
    tabStorage.setItem(STORAGE_KEY, token.value);
    void router.replace({ hash: "" });
  },
  { immediate: true },
);

const preview = useTransferPreview(() => token.value);
const start = computed(() => {
  const { date, timeZone } = preview.data.value ?? {};
  if (!date) return "";
  // The preview has no night-of date, so show the calendar date at the venue.
  const options = { dateStyle: "full", timeZone: timeZone ?? "UTC" } as const;
  const day = parseUtc(date).toLocaleDateString(locale.value, options);
  return `${day} · ${formatTimeRange({ date, timeZone })}`;
});

// The recipient opens the email again, perhaps on another device.
watch(preview.data, (data) => {
  if (data?.status === "accepted" && isKind(token.value, "transfer"))
    rememberEmailedLink(token.value).catch(() => undefined);
});

async function showTickets(): Promise<void> {
  tabStorage.removeItem(STORAGE_KEY);
  showToast(t("transfers.accepted"));
  await router.replace({ name: "tickets" });
}
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t('transfers.pageTitle')" />
    <QueryResult v-slot="{ data }" :query="preview">
      <p v-if="!data" class="notice">{{ t("transfers.error.not-found") }}</p>
      <p v-else-if="data.status !== 'offered'" class="notice">
        {{ t(`transfers.closed.${data.status}`) }}
      </p>
      <div v-else class="panel stack">
        <p>
          {{
            data.senderName
              ? t("transfers.from", { name: data.senderName })
              : t("transfers.fromUnknown")
          }}
        </p>
        <div class="stack small">
          <h2>
            <RouterLink :to="{ name: 'event', params: { id: data.eventId } }">
              {{ data.eventTitle ?? t("event.untitled") }}
            </RouterLink>
          </h2>
          <p v-if="start" class="date">{{ start }}</p>
          <p class="quiet">
            {{ [data.locationName, typeName(data.type)].filter(Boolean).join(" · ") }}
          </p>
        </div>
        <AcceptForm
          :key="token"
          :token="token"
          :questions="data.questions ?? []"
          :minimum-age="data.minimumAge ?? 0"
          :after-accept="showTickets"
          @outdated="preview.refetch()"
        />
        <p v-if="!session" class="small">
          <RouterLink :to="{ name: 'signIn', query: returnHere }">
            {{ t("transfers.signInInstead") }}
          </RouterLink>
        </p>
        <p class="quiet small">
          {{ t("transfers.expires", { moment: formatDateTime(data.expiresAt) }) }}
          {{ t("transfers.fraudWarning") }}
        </p>
      </div>
    </QueryResult>
    <p>
      <RouterLink :to="{ name: 'tickets' }">{{ t("ticketing.yourTickets") }}</RouterLink>
    </p>
  </div>
</template>

<style scoped>
.panel {
  overflow-wrap: anywhere;
}

h2 a {
  color: inherit;
  text-decoration: none;
}

.date {
  color: var(--accent);
  font-weight: 650;
}
</style>
