<script setup lang="ts">
/** Names the account that is responsible for the decision on a void. */
import { t } from "@/kit/language";
import { useUser } from "@/users/queries";

const { userId } = defineProps<{ userId: string; isOnDevice: boolean }>();
const { data: user } = useUser(() => userId);
</script>

<template>
  <p v-if="user" class="quiet small">
    {{
      t(isOnDevice ? "boxOffice.decidedOnDevice" : "boxOffice.decidedBy", {
        name: user.account.username,
      })
    }}
  </p>
</template>
