<script setup lang="ts">
/** The organizations and tags that the user has muted in their feed. */
import { computed } from "vue";
import { body, events } from "@/api/client";
import { useSetting } from "@/api/settings";
import { useTags } from "@/events/queries";
import { tagName } from "@/events/tags";
import AppIcon from "@/kit/components/AppIcon.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";
import UserName from "@/users/UserName.vue";

const { query, update } = useSetting(
  () => ["events", "muted", userId.value],
  () => body(events.GET("/feed/muted")),
  (muted) => body(events.PUT("/feed/muted", { body: muted })),
);
const { data: categories } = useTags();
const tags = computed(() => categories.value?.flatMap((category) => category.tags) ?? []);

function mute(kind: "organizations" | "tags", value: string, isMuted: boolean): void {
  update((muted) => {
    const others = muted[kind].filter((item) => item !== value);
    return { ...muted, [kind]: isMuted ? [...others, value] : others };
  });
}
</script>

<template>
  <div class="stack">
    <QueryResult v-slot="{ data }" :query="query">
      <h3>{{ t("users.muted") }}</h3>
      <ul v-if="data.organizations.length" class="stack small">
        <li v-for="id in data.organizations" :key="id" class="row apart">
          <UserName :id="id" />
          <button type="button" class="button" @click="mute('organizations', id, false)">
            {{ t("users.unmute") }}
          </button>
        </li>
      </ul>
      <p v-else class="quiet">{{ t("users.mutedNone") }}</p>
      <details class="stack">
        <summary>{{ t("users.mutedTags", { count: data.tags.length }) }}</summary>
        <ul class="row small tags">
          <li v-for="tag in tags" :key="tag">
            <button
              type="button"
              class="chip"
              :aria-pressed="data.tags.includes(tag)"
              @click="mute('tags', tag, !data.tags.includes(tag))"
            >
              {{ tagName(tag) }}<AppIcon v-if="data.tags.includes(tag)" name="cross" />
            </button>
          </li>
        </ul>
      </details>
    </QueryResult>
    <p>
      <RouterLink :to="{ name: 'welcome' }" class="button">{{
        t("users.changeInterests")
      }}</RouterLink>
    </p>
  </div>
</template>

<style scoped>
summary {
  min-block-size: 2.75rem;
  align-content: center;
  cursor: pointer;
}

.chip svg {
  inline-size: 1rem;
  block-size: 1rem;
}
</style>
