<script setup lang="ts">
/** An organization's rating summary, with a dialog that lists all reviews. */
import { useQuery } from "@pinia/colada";
import { ref } from "vue";
import { body, interactions } from "@/api/client";
import RatingBars from "@/interactions/reviews/RatingBars.vue";
import ReviewList from "@/interactions/reviews/ReviewList.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";

const { organizationId } = defineProps<{ organizationId: string }>();

const isOpen = ref(false);
const statistics = useQuery({
  key: () => ["users", organizationId, "reviews", "statistics"],
  query: () => {
    const params = { path: { organization_id: organizationId } };
    return body(
      interactions.GET("/organizations/{organization_id}/reviews/statistics", { params }),
    );
  },
});
</script>

<template>
  <section class="stack" :aria-label="t('interactions.reviewTitle')">
    <h2>{{ t("interactions.reviewTitle") }}</h2>
    <QueryResult v-slot="{ data }" :query="statistics">
      <template v-if="data.totalReviews">
        <RatingBars :statistics="data" />
        <p>
          <button type="button" class="button" aria-haspopup="dialog" @click="isOpen = true">
            {{ t("interactions.reviewRead", { count: data.totalReviews }) }}
          </button>
        </p>
        <ModalDialog v-model="isOpen" :title="t('interactions.reviewTitle')">
          <ReviewList :reviewed="{ organizationId }" />
        </ModalDialog>
      </template>
      <p v-else class="quiet">{{ t("interactions.reviewCount", { count: 0 }) }}</p>
    </QueryResult>
  </section>
</template>
