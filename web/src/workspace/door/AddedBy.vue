<script setup lang="ts">
/** Names the team member or co-host who added a record. */
import { t } from "@/kit/language";
import { useUser } from "@/users/queries";

const { userId } = defineProps<{ userId: string }>();
const { data: user } = useUser(() => userId);
</script>

<template>
  <p v-if="user" class="quiet small">{{ t("door.addedBy", { name: user.account.username }) }}</p>
</template>
