<script setup lang="ts">
/** A one-to-five star rating input, built from radio buttons. */
import { useId } from "vue";
import { ratingLabel, RATINGS, type Rating } from "@/interactions/ratings";
import AppIcon from "@/kit/components/AppIcon.vue";
import { t } from "@/kit/language";

const { error = "" } = defineProps<{ error?: string }>();
const rating = defineModel<Rating | null>({ required: true });
const id = useId();
const stars = RATINGS.toReversed();
</script>

<template>
  <fieldset
    role="radiogroup"
    :aria-invalid="error ? 'true' : undefined"
    :aria-describedby="error ? id : undefined"
  >
    <legend>{{ t("interactions.reviewStars") }}</legend>
    <div class="row small">
      <span class="stars">
        <label v-for="star in stars" :key="star">
          <input v-model="rating" type="radio" :name="`stars-${id}`" :value="star" />
          <span class="unseen"
            >{{ t("interactions.ratingStars", { rating: star }) }}, {{ ratingLabel(star) }}</span
          >
          <AppIcon name="star" :filled="star <= (rating ?? 0)" />
        </label>
      </span>
      <span v-if="rating" class="strong" aria-hidden="true">{{ ratingLabel(rating) }}</span>
    </div>
    <p v-if="error" :id="id" class="error small">{{ error }}</p>
  </fieldset>
</template>

<style scoped>
.stars {
  display: flex;
  margin-inline-start: -0.4rem;
}

label {
  position: relative;
  display: grid;
  place-items: center;
  inline-size: 2.75rem;
  block-size: 2.75rem;
  color: var(--accent);
  cursor: pointer;
}

input {
  position: absolute;
  inset: 0;
  inline-size: 100%;
  block-size: 100%;
  opacity: 0;
  cursor: pointer;
}

label:has(:focus-visible) {
  outline: 3px solid var(--accent);
  border-radius: var(--radius);
}

svg {
  inline-size: 2rem;
  block-size: 2rem;
}

.error {
  color: var(--bad);
  font-weight: 650;
}
</style>
