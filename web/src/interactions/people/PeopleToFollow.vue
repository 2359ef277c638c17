<script setup lang="ts">
/** Members who are followed by members that the user follows. Hidden if there are none. */
import { useQuery } from "@pinia/colada";
import { body, interactions } from "@/api/client";
import FollowButton from "@/interactions/people/FollowButton.vue";
import { useIsPainted } from "@/kit/frames";
import { t } from "@/kit/language";
import { isOrganization, userId } from "@/users/session";
import UserAvatar from "@/users/UserAvatar.vue";

const isPainted = useIsPainted();
const { data } = useQuery({
  key: () => ["users", userId.value, "suggestions"],
  query: () => {
    const params = { path: { user_id: userId.value } };
    return body(interactions.GET("/users/{user_id}/suggestions", { params }));
  },
  enabled: () => isPainted.value && userId.value !== "" && !isOrganization.value,
  // Always refetch, because following or blocking on other pages changes the suggestions.
  staleTime: 0,
});
</script>

<template>
  <section v-if="data?.items.length" class="stack" :aria-label="t('suggestions.title')">
    <h2>{{ t("suggestions.title") }}</h2>
    <ul>
      <li
        v-for="{ member, followedBy, mutualCount } in data.items"
        :key="member.userId"
        class="panel"
      >
        <RouterLink :to="{ name: 'user', params: { id: member.userId } }">
          <UserAvatar :url="member.avatar" />
          <span class="text">
            <strong class="excerpt">{{ member.name }}</strong>
            <span class="quiet small">
              {{ t("suggestions.reason", { name: followedBy.name, others: mutualCount - 1 }) }}
            </span>
          </span>
        </RouterLink>
        <FollowButton :user-id="member.userId" />
      </li>
    </ul>
  </section>
</template>

<style scoped>
ul {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(100%, 22rem), 1fr));
  gap: 0.75rem;
}

/* On a phone, the suggestions scroll sideways, like the rows of events. */
@media (width < 48rem) {
  ul {
    grid-template-columns: none;
    grid-auto-columns: 17rem;
    grid-auto-flow: column;
    overflow-x: auto;
  }
}

.panel,
a {
  display: flex;
  align-items: center;
  gap: 0.75rem;
}

.panel {
  flex-wrap: wrap;
  padding: 0.75rem;
}

a {
  flex: 1 1 10rem;
  min-inline-size: 0;
  min-block-size: 2.75rem;
  color: inherit;
  text-decoration: none;
}

a:hover strong {
  text-decoration: underline;
}

.text {
  display: grid;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}
</style>
