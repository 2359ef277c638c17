<script setup lang="ts">
/** Exports or erases the personal data of a guest buyer's order. */
import { useMutation } from "@pinia/colada";
import { ref } from "vue";
import { body } from "@/api/request";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import { openLink, PREFER_LINK } from "@/site/downloads";
import { bearer, guestApi, isRevoked, type OrderAccess } from "@/ticketing/guest-checkout/api";

const PATH = "/guest-checkout/personal-data";

const { access } = defineProps<{ access: OrderAccess }>();
const emit = defineEmits<{ erased: [] }>();

const isOpen = ref(false);
const {
  mutate: erase,
  isLoading,
  error,
} = useMutation({
  mutation: () =>
    body(guestApi.DELETE(PATH, { headers: bearer(access.token) })).catch((failure: unknown) => {
      // An earlier request, whose response was lost, has already invalidated the link.
      const isErased = isRevoked(failure) && failure.code !== "order-claimed";
      if (!isErased) throw failure;
    }),
  onSuccess: () => emit("erased"),
});

function download(): Promise<boolean> {
  const request = guestApi.GET(PATH, { headers: { ...bearer(access.token), ...PREFER_LINK } });
  return openLink(request);
}
</script>

<template>
  <section class="panel stack">
    <h2>{{ t("guestOrder.data.title") }}</h2>
    <p class="quiet small">{{ t("guestOrder.data.text") }}</p>
    <p class="row small">
      <button type="button" class="button" @click="download">
        {{ t("guestOrder.data.download") }}
      </button>
      <button type="button" class="button" @click="isOpen = true">
        {{ t("guestOrder.data.erase") }}
      </button>
    </p>
    <ModalDialog v-model="isOpen" :title="t('guestOrder.data.erase')">
      <p class="strong">{{ t("guestOrder.data.downloadFirst") }}</p>
      <p>{{ t("guestOrder.data.warning") }}</p>
      <p v-if="error" class="notice bad" role="alert">{{ t("problem.generic") }}</p>
      <p>
        <button
          type="button"
          class="button danger"
          :aria-disabled="isLoading"
          @click="isLoading || erase()"
        >
          {{ t("guestOrder.data.erase") }}
        </button>
      </p>
    </ModalDialog>
  </section>
</template>

<style scoped>
section > h2 {
  font-size: var(--step-1);
}
</style>
