<script setup lang="ts">
/** Whom one writes with, the last written first; by a name also whom one could write to. */
import { computed, ref } from "vue";
import { useDebounced } from "@/api/debounce";
import ConversationLink from "@/chat/ConversationLink.vue";
import { useConversations } from "@/chat/queries";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadedData from "@/kit/components/LoadedData.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";

const { openId } = defineProps<{ openId: string }>();

const typed = ref("");
const name = useDebounced(typed);
const found = useConversations(() => name.value);
const everybody = computed(() => found.data.value?.pages.flatMap((page) => page.items) ?? []);
const mine = computed(() => everybody.value.filter((one) => one.id));
const others = computed(() => everybody.value.filter((one) => !one.id));
</script>

<template>
  <section class="conversations" :aria-label="t('chat.conversations')">
    <input
      v-model="typed"
      type="search"
      autocomplete="off"
      :aria-label="t('chat.search')"
      :placeholder="t('chat.search')"
    />
    <LoadedData :query="found">
      <ul v-if="mine.length" class="links">
        <li v-for="one in mine" :key="one.id ?? ''">
          <ConversationLink :conversation="one" :open="one.id === openId" />
        </li>
      </ul>
      <template v-if="others.length">
        <h2>{{ t("chat.begin") }}</h2>
        <ul class="links">
          <li v-for="one in others" :key="one.organization.id + one.member.id">
            <ConversationLink :conversation="one" />
          </li>
        </ul>
      </template>
      <EmptyNotice
        v-if="!everybody.length"
        :text="t(name ? 'chat.nobody' : 'chat.empty', { name })"
      >
        <RouterLink v-if="!name" :to="{ name: 'explore' }" class="button">
          {{ t("nav.explore") }}
        </RouterLink>
      </EmptyNotice>
    </LoadedData>
    <MoreButton :list="found" />
  </section>
</template>

<style scoped>
.conversations {
  display: grid;
  align-content: start;
  gap: var(--gap-small);
  padding: 0.75rem;
  overflow-y: auto;
}

.links {
  padding: 0;
}

h2 {
  margin-block-start: var(--gap-small);
  padding-inline: 0.75rem;
  font-size: var(--step--1);
  color: var(--quiet);
}
</style>
