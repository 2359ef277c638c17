<script setup lang="ts">
/** The teams that the user belongs to. The user opens a workspace or leaves a team here. */
import { useMutation, useQuery } from "@pinia/colada";
import { ref, useTemplateRef } from "vue";
import { useRoute, useRouter } from "vue-router";
import { body, users } from "@/api/client";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import PageTitle from "@/kit/components/PageTitle.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import type { Membership } from "@/teams/acting";
import { fetchMemberships, lacksSecondFactor, selectTeam } from "@/teams/memberships";
import { removedFrom } from "@/teams/navigation";
import { describeAccess, roleHint } from "@/teams/roles";
import SecondFactorPrompt from "@/users/security/SecondFactorPrompt.vue";
import { isOrganization, session } from "@/users/session";
import UserAvatar from "@/users/UserAvatar.vue";

const route = useRoute();
const router = useRouter();
const memberships = useQuery({ key: ["memberships"], query: fetchMemberships, staleTime: 0 });
const teamToLeave = ref<Membership>();
useFocusFallback(useTemplateRef("container"));

const { mutate: leave } = useMutation({
  mutation: ({ organizationId }: Membership) => {
    teamToLeave.value = undefined;
    const params = { path: { organization_id: organizationId } };
    return body(users.DELETE("/memberships/{organization_id}", { params }));
  },
  onSuccess: (_data, { name }) => showToast(t("teams.left", { name })),
  onError: (error) => showSaveError(error),
  onSettled: () => memberships.refetch(),
});

function open(membership: Membership | null): void {
  selectTeam(membership);
  const next = String(route.query.next ?? "");
  void router.push(/^\/\w/.test(next) ? next : { name: "dashboard" });
}
</script>

<template>
  <div ref="container" class="page narrow stack" tabindex="-1">
    <PageTitle :title="t('teams.title')" />
    <p v-if="removedFrom" class="notice bad" role="alert">
      {{ t("teams.removedFrom", { name: removedFrom }) }}
    </p>
    <section v-if="isOrganization && session" class="panel stack">
      <div class="row">
        <UserAvatar :url="session.profile.avatar" />
        <div>
          <h2>{{ session.profile.name }}</h2>
          <p class="quiet">{{ t("teams.ownOrganization") }}</p>
        </div>
      </div>
      <p>
        <button type="button" class="button main" @click="open(null)">
          {{ t("teams.open") }} <span class="unseen">{{ session.profile.name }}</span>
        </button>
      </p>
    </section>
    <QueryResult v-slot="{ data }" :query="memberships">
      <EmptyNotice v-if="!data.length" :text="t('teams.none')" />
      <section v-for="team in data" :key="team.organizationId" class="panel stack">
        <div class="row">
          <UserAvatar :url="team.avatar" />
          <div>
            <h2>{{ team.name }}</h2>
            <p class="quiet">{{ describeAccess(team) }}</p>
          </div>
        </div>
        <p>{{ roleHint(team.role) }}</p>
        <div v-if="lacksSecondFactor(team)" class="notice stack small">
          <p class="strong">{{ t("teams.secondFactor.needed", { name: team.name }) }}</p>
          <SecondFactorPrompt :after-sign-in="() => open(team)" />
        </div>
        <p class="row small">
          <button
            v-if="!lacksSecondFactor(team)"
            type="button"
            class="button main"
            @click="open(team)"
          >
            {{ t("teams.open") }} <span class="unseen">{{ team.name }}</span>
          </button>
          <button type="button" class="button plain" @click="teamToLeave = team">
            {{ t("teams.leave") }} <span class="unseen">{{ team.name }}</span>
          </button>
        </p>
      </section>
    </QueryResult>
    <ModalDialog
      :model-value="Boolean(teamToLeave)"
      :title="t('teams.leave')"
      @update:model-value="teamToLeave = undefined"
    >
      <template v-if="teamToLeave">
        <p>{{ t("teams.leaveHint", { name: teamToLeave.name }) }}</p>
        <p>
          <button type="button" class="button danger" @click="leave(teamToLeave)">
            {{ t("teams.leave") }}
          </button>
        </p>
      </template>
    </ModalDialog>
  </div>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
  overflow-wrap: anywhere;
}
</style>
