<script setup lang="ts">
/** Shows a buyer's place in the queue for a payment page. The token is in the URL fragment. */
import { useRoute, useRouter } from "vue-router";
import PageTitle from "@/kit/components/PageTitle.vue";
import { t } from "@/kit/language";
import { tabStorage } from "@/kit/storage";
import { loadPurchase } from "@/ticketing/buying/purchase";
import { useQueue } from "@/ticketing/buying/queue";

const route = useRoute();
const eventId = String(route.params.id);
const storageKey = `queue:${eventId}`;
// Move the token to storage. In the sign-in page's `next` parameter, it would reach server logs.
if (route.hash && route.hash !== "#content") {
  tabStorage.setItem(storageKey, route.hash.slice(1));
  void useRouter().replace({ hash: "" });
}
const token = tabStorage.getItem(storageKey) ?? "";
const promotion = loadPurchase(eventId)?.hold?.promotion;
const { position, progress, hasEnded, error } = useQueue(eventId, token);
</script>

<template>
  <div class="page narrow stack">
    <PageTitle :title="t(hasEnded ? 'queue.ended.title' : 'queue.title')" />
    <template v-if="hasEnded">
      <p role="alert">{{ t("queue.ended.text") }}</p>
      <p>
        <RouterLink
          :to="{ name: 'checkout', params: { id: eventId }, query: promotion }"
          class="button main"
        >
          {{ t("retry") }}
        </RouterLink>
      </p>
    </template>
    <template v-else>
      <p>{{ t("queue.text") }}</p>
      <template v-if="position">
        <progress :value="progress" :aria-label="t('queue.title')" />
        <p role="status">
          <strong>{{ t("queue.position", { position }) }}</strong>
        </p>
      </template>
      <p v-if="error" class="notice" role="status">{{ t("queue.reconnecting") }}</p>
    </template>
  </div>
</template>

<style scoped>
/* With a light accent color, Chromium draws a dark track, which looks like the completed part. */
progress {
  appearance: none;
  inline-size: 100%;
  block-size: 0.5rem;
  overflow: hidden;
  border: 0;
  border-radius: 0.25rem;
  background: var(--line);
}

progress::-webkit-progress-bar {
  background: none;
}

progress::-webkit-progress-value {
  background: var(--accent);
}

progress::-moz-progress-bar {
  background: var(--accent);
}
</style>
