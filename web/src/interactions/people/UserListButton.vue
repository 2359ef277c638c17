<script setup lang="ts">
/** A button that shows a user count and opens the list of users in a dialog. */
import { ref } from "vue";
import type { UserList } from "@/interactions/people/userLists";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import UserAvatar from "@/users/UserAvatar.vue";

const { title, source } = defineProps<{ title: string; source: UserList }>();
const isOpen = ref(false);
</script>

<template>
  <QueryResult :query="source.list">
    <template #waiting><div class="skeleton" /></template>
    <button type="button" class="button" aria-haspopup="dialog" @click="isOpen = true">
      <slot />{{ title }}
    </button>
    <ModalDialog v-model="isOpen" :title="title">
      <ul v-if="source.users.value.length" class="stack small">
        <li v-for="user in source.users.value" :key="user.userId">
          <RouterLink :to="{ name: 'user', params: { id: user.userId } }" class="row">
            <UserAvatar :url="user.avatar" />
            <strong>{{ user.name }}</strong>
            <span v-if="user.followed" class="chip">{{ t("interactions.following") }}</span>
          </RouterLink>
        </li>
      </ul>
      <EmptyNotice v-else-if="!source.hidden.value" :text="t('interactions.peopleNone')" />
      <p v-if="source.hidden.value" class="quiet small">
        {{ t("interactions.peopleHidden", { count: source.hidden.value }) }}
      </p>
      <LoadMoreButton :list="source.list" />
    </ModalDialog>
  </QueryResult>
</template>

<style scoped>
.skeleton {
  inline-size: 8rem;
  block-size: 2.75rem;
  border-radius: 999px;
}

a {
  min-block-size: 2.75rem;
  color: inherit;
  text-decoration: none;
}

a:hover strong {
  text-decoration: underline;
}
</style>
