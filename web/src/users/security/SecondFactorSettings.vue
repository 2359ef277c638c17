<script setup lang="ts">
/** Lists, adds and removes authenticators, passkeys and recovery codes. */
import { useMutation } from "@pinia/colada";
import { computed, ref, shallowRef } from "vue";
import { body, users } from "@/api/client";
import type { components } from "@/api/types/users";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { formatDateTime } from "@/kit/time";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import AuthorizeButton from "@/users/security/AuthorizeButton.vue";
import { RECOVERY_CODES, useSecondFactors } from "@/users/security/secondFactors";
import { session, signOut } from "@/users/session";

type SecondFactor = components["schemas"]["SecondFactorView"];

const factors = useSecondFactors();
const devices = computed(() => factors.data.value?.filter(({ type }) => type !== RECOVERY_CODES));
const codes = computed(() => factors.data.value?.find(({ type }) => type === RECOVERY_CODES));
const isLast = computed(() => devices.value?.length === 1);
const username = computed(() => session.value?.account.username ?? "");
const selected = shallowRef<SecondFactor>();
const isConfirming = ref(false);

const typeName = ({ type }: SecondFactor) =>
  t(type === "otp" ? "security.authenticator" : "security.passkey");
const name = (factor: SecondFactor) => factor.label || typeName(factor);

function confirmRemoval(factor: SecondFactor): void {
  selected.value = factor;
  isConfirming.value = true;
}

const { mutate: remove } = useMutation({
  async mutation({ id }: SecondFactor) {
    const endsSession = isLast.value;
    isConfirming.value = false;
    const params = { path: { factor_id: id } };
    await body(users.DELETE("/security/second-factors/{factor_id}", { params }));
    await (endsSession ? signOut() : factors.refetch());
    showToast(t("security.removed"));
  },
  onError: (error) => showSaveError(error),
});
</script>

<template>
  <div class="stack">
    <h3>{{ t("security.twoFactor") }}</h3>
    <QueryResult :query="factors">
      <p class="quiet">
        {{ t(devices?.length ? "security.twoFactorOn" : "security.twoFactorOff") }}
      </p>
      <ul v-if="devices?.length" class="stack small">
        <li v-for="factor in devices" :key="factor.id" class="row apart">
          <div>
            <p class="strong">{{ name(factor) }}</p>
            <p class="quiet">{{ typeName(factor) }} · {{ formatDateTime(factor.createdAt) }}</p>
          </div>
          <button
            type="button"
            class="button"
            :aria-label="t('security.removeNamed', { name: name(factor) })"
            @click="confirmRemoval(factor)"
          >
            {{ t("security.remove") }}
          </button>
        </li>
      </ul>
      <p class="row">
        <AuthorizeButton :username="username" add="authenticator">
          {{ t("security.addAuthenticator") }}
        </AuthorizeButton>
        <AuthorizeButton :username="username" add="passkey">
          {{ t("security.addPasskey") }}
        </AuthorizeButton>
      </p>
      <template v-if="devices?.length">
        <p v-if="codes" class="quiet">
          {{ t("security.codesLeft", { count: codes.remaining ?? 0 }) }}
        </p>
        <p v-else class="notice">{{ t("security.noCodes") }}</p>
        <p>
          <AuthorizeButton :username="username" add="recovery-codes">
            {{ t(codes ? "security.replaceCodes" : "security.createCodes") }}
          </AuthorizeButton>
        </p>
      </template>
    </QueryResult>
    <ModalDialog
      v-if="selected"
      v-model="isConfirming"
      :title="t('security.removeNamed', { name: name(selected) })"
    >
      <p>{{ t(isLast ? "security.removeLastHint" : "security.removeHint") }}</p>
      <p>
        <button type="button" class="button danger" @click="remove(selected)">
          {{ t("security.remove") }}
        </button>
      </p>
    </ModalDialog>
  </div>
</template>
