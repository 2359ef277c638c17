<script setup lang="ts">
/** The seller's legal details, as an administrator last approved them. */
import { t } from "@/kit/language";
import { useVerification } from "@/moderation/verification/queries";
import VerifiedBadge from "@/moderation/verification/VerifiedBadge.vue";

const { organizationId } = defineProps<{ organizationId: string }>();
const { data } = useVerification(() => organizationId);
</script>

<template>
  <section v-if="data?.seller" class="panel small" :aria-label="t('seller.title')">
    <p class="row apart">
      <strong>{{ t("seller.soldBy", { name: data.seller.legalName }) }}</strong>
      <VerifiedBadge :organization-id="organizationId" />
    </p>
    <p class="quiet" translate="no">{{ data.seller.address }} ({{ data.seller.country }})</p>
    <p v-if="data.seller.vatNumber" class="quiet">
      {{ t("seller.vat", { number: data.seller.vatNumber }) }}
    </p>
  </section>
</template>

<style scoped>
section {
  overflow-wrap: anywhere;
}
</style>
