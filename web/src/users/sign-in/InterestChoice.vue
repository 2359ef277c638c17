<script setup lang="ts">
/** Lets the user select up to three tags that personalize their feed. */
import { computed, ref } from "vue";
import { useTags } from "@/events/queries";
import { tagName } from "@/events/tags";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { useAccountChange } from "@/users/account";
import { session } from "@/users/session";

const emit = defineEmits<{ saved: [] }>();

const MAX_INTERESTS = 3;
// The other tag categories describe an event's audience rather than its content.
const INTEREST_CATEGORIES = ["EventType", "Venue", "MusicStyle"];
const tags = useTags();
const { mutateAsync, isLoading } = useAccountChange();
const interests = ref(session.value?.account.interests ?? []);
const isFull = computed(() => interests.value.length >= MAX_INTERESTS);

function toggle(tag: string): void {
  if (interests.value.includes(tag))
    interests.value = interests.value.filter((interest) => interest !== tag);
  else if (!isFull.value) interests.value = [...interests.value, tag];
  announce(t("users.selectedCount", { count: interests.value.length }));
}

async function save(): Promise<void> {
  try {
    await mutateAsync({ account: { interests: interests.value } });
    emit("saved");
  } catch (failure) {
    showSaveError(failure);
  }
}
</script>

<template>
  <section class="panel stack">
    <h2>{{ t("users.interests") }}</h2>
    <p class="quiet">{{ t("users.interestsHint") }}</p>
    <QueryResult v-slot="{ data }" :query="tags">
      <ul class="row small tags">
        <li
          v-for="tag in data
            .filter((group) => INTEREST_CATEGORIES.includes(group.category))
            .flatMap((group) => group.tags)"
          :key="tag"
        >
          <button
            type="button"
            class="chip"
            :aria-pressed="interests.includes(tag)"
            :aria-disabled="isFull && !interests.includes(tag)"
            @click="toggle(tag)"
          >
            {{ tagName(tag) }}
          </button>
        </li>
      </ul>
    </QueryResult>
    <p class="row">
      <button type="button" class="button main" :aria-disabled="isLoading" @click="save">
        {{ t("users.save") }}
      </button>
      <span class="quiet number">{{ t("users.selectedCount", { count: interests.length }) }}</span>
    </p>
  </section>
</template>

<style scoped>
.chip {
  min-block-size: 2.75rem;
}

.chip[aria-disabled="true"] {
  opacity: 0.55;
}
</style>
