<script setup lang="ts">
/** The organization's members and pending invitations. */
import { useMutation } from "@pinia/colada";
import { onUnmounted, ref, useTemplateRef } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { useIsOrganizerSuspended } from "@/moderation/status";
import { describeAccess, roleHint, roleName, ROLES } from "@/teams/roles";
import UserAvatar from "@/users/UserAvatar.vue";
import AccessForm from "@/workspace/team/AccessForm.vue";
import LeftoverReview from "@/workspace/team/LeftoverReview.vue";
import { useLeftovers } from "@/workspace/team/leftovers";
import {
  errorText,
  invite,
  revokeInvitation,
  useTeam,
  type Invitation,
  type Member,
} from "@/workspace/team/queries";
import SecondFactorPolicy from "@/workspace/team/SecondFactorPolicy.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

// The services cache a membership for three seconds.
const MEMBERSHIP_CACHE_MS = 3_500;

const team = useTeam();
const leftovers = useLeftovers();
const isReviewing = ref(false);
let leftoverTimer: ReturnType<typeof setTimeout> | undefined;
onUnmounted(() => clearTimeout(leftoverTimer));
const isInviting = ref(false);
const memberToChange = ref<Member>();
const memberToRemove = ref<Member>();
useFocusFallback(useTemplateRef("container"));

const { mutate, isLoading } = useMutation({
  mutation: ({ send }: { send: () => Promise<unknown>; message: string }) => send(),
  onSuccess: (_data, { message }) => showToast(message),
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: () => team.refetch(),
});
const isSuspended = useIsOrganizerSuspended();

function resend(invitation: Invitation): void {
  const { email } = invitation;
  if (isLoading.value) return;
  mutate({ send: () => invite(email, invitation), message: t("teams.invited", { email }) });
}

function revoke(invitation: Invitation): void {
  mutate({ send: () => revokeInvitation(invitation), message: t("teams.revoked") });
}

function onSaved(): void {
  isInviting.value = false;
  memberToChange.value = undefined;
  memberToRemove.value = undefined;
  isReviewing.value = false;
  void team.refetch();
  void leftovers.refetch();
  clearTimeout(leftoverTimer);
  leftoverTimer = setTimeout(() => void leftovers.refetch(), MEMBERSHIP_CACHE_MS);
}
</script>

<template>
  <WorkspaceLayout :title="t('teams.team')">
    <template #actions>
      <RouterLink :to="{ name: 'organizerAuditLog' }" class="button">{{
        t("audit.title")
      }}</RouterLink>
      <button type="button" class="button main" :disabled="isSuspended" @click="isInviting = true">
        <AppIcon name="plus" />{{ t("teams.invite") }}
      </button>
    </template>
    <div ref="container" class="stack large" tabindex="-1">
      <div v-if="leftovers.data.value?.items.length" class="notice row apart" role="status">
        <p>{{ t("leftovers.notice") }}</p>
        <button type="button" class="button" @click="isReviewing = true">
          {{ t("leftovers.review") }}
        </button>
      </div>
      <QueryResult v-slot="{ data }" :query="team">
        <section class="stack" :aria-label="t('teams.members')">
          <h2>{{ t("teams.members") }}</h2>
          <EmptyNotice v-if="!data.members.length" class="panel" :text="t('teams.noMembers')" />
          <ul v-else class="stack small">
            <li v-for="member in data.members" :key="member.userId" class="panel row apart">
              <div class="row">
                <UserAvatar :url="member.avatar" />
                <div>
                  <p>
                    <span class="strong">{{ member.name }}</span>
                    <span class="quiet"> · {{ member.username }}</span>
                  </p>
                  <p class="quiet small">{{ describeAccess(member) }}</p>
                </div>
              </div>
              <div class="row small">
                <button
                  type="button"
                  class="button"
                  :disabled="isSuspended"
                  @click="memberToChange = member"
                >
                  {{ t("edit") }} <span class="unseen">{{ member.name }}</span>
                </button>
                <button type="button" class="button plain" @click="memberToRemove = member">
                  {{ t("teams.remove") }} <span class="unseen">{{ member.name }}</span>
                </button>
              </div>
            </li>
          </ul>
        </section>
        <section v-if="data.invitations.length" class="stack" :aria-label="t('teams.pending')">
          <h2>{{ t("teams.pending") }}</h2>
          <ul class="stack small">
            <li
              v-for="invitation in data.invitations"
              :key="invitation.email"
              class="panel row apart"
            >
              <div>
                <p class="strong">{{ invitation.email }}</p>
                <p class="quiet small">
                  {{ describeAccess(invitation) }} ·
                  {{ t("teams.expires", { time: formatDateTime(invitation.expiresAt) }) }}
                </p>
              </div>
              <div class="row small">
                <button
                  type="button"
                  class="button"
                  :disabled="isSuspended"
                  :aria-disabled="isLoading"
                  @click="resend(invitation)"
                >
                  {{ t("teams.resend") }} <span class="unseen">{{ invitation.email }}</span>
                </button>
                <button type="button" class="button plain" @click="revoke(invitation)">
                  {{ t("teams.revoke") }} <span class="unseen">{{ invitation.email }}</span>
                </button>
              </div>
            </li>
          </ul>
        </section>
        <SecondFactorPolicy :members="data.members" />
      </QueryResult>
      <section class="stack">
        <h2>{{ t("teams.roles") }}</h2>
        <dl class="panel stack">
          <div v-for="role in ROLES" :key="role">
            <dt class="strong">{{ roleName(role) }}</dt>
            <dd class="quiet">{{ roleHint(role) }}</dd>
          </div>
        </dl>
        <p class="quiet small">{{ t("teams.accountOnly") }}</p>
      </section>
    </div>
    <ModalDialog v-model="isInviting" :title="t('teams.invite')">
      <AccessForm @saved="onSaved" />
    </ModalDialog>
    <ModalDialog
      :model-value="Boolean(memberToChange)"
      :title="memberToChange?.name ?? ''"
      @update:model-value="memberToChange = undefined"
    >
      <AccessForm v-if="memberToChange" :member="memberToChange" @saved="onSaved" />
    </ModalDialog>
    <ModalDialog
      :model-value="Boolean(memberToRemove)"
      :title="t('teams.removeTitle')"
      @update:model-value="memberToRemove = undefined"
    >
      <LeftoverReview v-if="memberToRemove" :member="memberToRemove" @done="onSaved" />
    </ModalDialog>
    <ModalDialog v-model="isReviewing" :title="t('leftovers.title')">
      <LeftoverReview @done="onSaved" />
    </ModalDialog>
  </WorkspaceLayout>
</template>

<style scoped>
li.panel {
  padding: 1rem;
  overflow-wrap: anywhere;
}
</style>
