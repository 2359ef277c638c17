<script setup lang="ts">
/** The signed-in organization's draft events. */
import { computed } from "vue";
import EventShelf from "@/events/home/EventShelf.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const filters = computed(() => ({ status: ["DRAFT"], organizationId: userId.value }));
</script>

<template>
  <EventShelf :title="t('home.drafts')" :filters="filters" />
</template>
