<script setup lang="ts">
/** Leads a visitor to the sign-up form for organizers. */
import { t } from "@/kit/language";
import { mayBeSignedIn, userId } from "@/users/session";
</script>

<template>
  <RouterLink
    v-if="!userId && !mayBeSignedIn()"
    :to="{ name: 'signUp', query: { role: 'organization' } }"
  >
    {{ t("nav.sell") }}
  </RouterLink>
</template>
