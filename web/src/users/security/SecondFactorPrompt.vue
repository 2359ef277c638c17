<script setup lang="ts">
/** Leads a user whose session has no second factor to the settings, or to a new sign-in. */
import { ref } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { useSecondFactors } from "@/users/security/secondFactors";
import { session } from "@/users/session";
import SignInForm from "@/users/sign-in/SignInForm.vue";

defineProps<{ afterSignIn: () => unknown }>();
defineEmits<{ leave: [] }>();
const factors = useSecondFactors();
const username = ref(session.value?.account.username ?? "");
</script>

<template>
  <QueryResult v-slot="{ data }" :query="factors">
    <div v-if="data.length" class="stack">
      <p>{{ t("security.signInAgain") }}</p>
      <SignInForm
        v-model:username="username"
        :submit-label="t('signIn')"
        :after-sign-in="afterSignIn"
      />
    </div>
    <div v-else class="stack">
      <p>{{ t("security.requiredHint") }}</p>
      <p>
        <RouterLink
          :to="{ name: 'settings', params: { id: 'security' } }"
          class="button main"
          @click="$emit('leave')"
        >
          {{ t("security.setUp") }}
        </RouterLink>
      </p>
    </div>
  </QueryResult>
</template>
