<script setup lang="ts">
/** The organization's members and pending invitations. */
import { useMutation } from "@pinia/colada";
import { ref, useTemplateRef } from "vue";
import AppIcon from "@/kit/components/AppIcon.vue";
import EmptyNotice from "@/kit/components/EmptyNotice.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { describeAccess, roleHint, roleName, ROLES } from "@/teams/roles";
import UserAvatar from "@/users/UserAvatar.vue";
import AccessForm from "@/workspace/team/AccessForm.vue";
import {
  errorText,
  invite,
  removeMember,
  revokeInvitation,
  useTeam,
  type Invitation,
  type Member,
} from "@/workspace/team/queries";
import SecondFactorPolicy from "@/workspace/team/SecondFactorPolicy.vue";
import WorkspaceLayout from "@/workspace/WorkspaceLayout.vue";

const team = useTeam();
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

function resend(invitation: Invitation): void {
  const { email } = invitation;
  if (isLoading.value) return;
  mutate({ send: () => invite(email, invitation), message: t("teams.invited", { email }) });
}

function revoke(invitation: Invitation): void {
  mutate({ send: () => revokeInvitation(invitation), message: t("teams.revoked") });
}

function remove(member: Member): void {
  memberToRemove.value = undefined;
  mutate({ send: () => removeMember(member), message: t("teams.removed", { name: member.name }) });
}

function onSaved(): void {
  isInviting.value = false;
  memberToChange.value = undefined;
  void team.refetch();
}
</script>

<template>
  <WorkspaceLayout :title="t('teams.team')">
    <template #actions>
      <RouterLink :to="{ name: 'organizerAuditLog' }" class="button">{{
        t("audit.title")
      }}</RouterLink>
      <button type="button" class="button main" @click="isInviting = true">
        <AppIcon name="plus" />{{ t("teams.invite") }}
      </button>
    </template>
    <div ref="container" class="stack large" tabindex="-1">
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
                <button type="button" class="button" @click="memberToChange = member">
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
      <template v-if="memberToRemove">
        <p>{{ t("teams.removeHint", { name: memberToRemove.name }) }}</p>
        <p>
          <button type="button" class="button danger" @click="remove(memberToRemove)">
            {{ t("teams.remove") }}
          </button>
        </p>
      </template>
    </ModalDialog>
  </WorkspaceLayout>
</template>

<style scoped>
li.panel {
  padding: 1rem;
  overflow-wrap: anywhere;
}
</style>
