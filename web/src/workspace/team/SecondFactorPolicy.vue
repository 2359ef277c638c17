<script setup lang="ts">
/** Switches the requirement of a second factor on or off, and shows which members have one. */
import { useMutation } from "@pinia/colada";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import StatusBadge from "@/workspace/StatusBadge.vue";
import {
  errorText,
  setSecondFactorPolicy,
  useSecondFactorPolicy,
  type Member,
} from "@/workspace/team/queries";

const { members } = defineProps<{ members: Member[] }>();
const policy = useSecondFactorPolicy();
const { mutate, isLoading } = useMutation({
  mutation: setSecondFactorPolicy,
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: () => policy.refetch(),
});
const isSuspended = useIsOrganizerSuspended();
</script>

<template>
  <section class="stack" :aria-label="t('teams.secondFactor.title')">
    <h2>{{ t("teams.secondFactor.title") }}</h2>
    <QueryResult v-slot="{ data }" :query="policy">
      <div class="panel stack">
        <p class="strong" role="status">
          {{ t(data.required ? "teams.secondFactor.required" : "teams.secondFactor.optional") }}
        </p>
        <ul v-if="members.length" class="stack small">
          <li v-for="member in members" :key="member.userId" class="row apart">
            <span>{{ member.name }}</span>
            <StatusBadge v-if="data.enrolledIds.includes(member.userId)" tone="good">
              {{ t("teams.secondFactor.has") }}
            </StatusBadge>
            <StatusBadge v-else :tone="data.required ? 'bad' : 'neutral'">
              {{ t("teams.secondFactor.lacks") }}
            </StatusBadge>
          </li>
        </ul>
        <p class="quiet">{{ t("teams.secondFactor.hint") }}</p>
        <p>
          <button
            type="button"
            class="button"
            :disabled="isSuspended"
            :aria-disabled="isLoading"
            @click="!isLoading && mutate(!data.required)"
          >
            {{ t(data.required ? "teams.secondFactor.waive" : "teams.secondFactor.require") }}
          </button>
        </p>
      </div>
    </QueryResult>
  </section>
</template>

<style scoped>
li {
  overflow-wrap: anywhere;
}
</style>
