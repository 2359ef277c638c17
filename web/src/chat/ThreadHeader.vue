<script setup lang="ts">
/** The chat partner's name and online status, with a back button on phones. */
import { onMounted, ref, useTemplateRef } from "vue";
import DeletedMessages from "@/chat/DeletedMessages.vue";
import { hasKeyboard } from "@/chat/device";
import { useOnline } from "@/chat/presence";
import type { Party } from "@/chat/queries";
import AppIcon from "@/kit/components/AppIcon.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import { t } from "@/kit/language";
import UserAvatar from "@/users/UserAvatar.vue";

const { partner, conversationId } = defineProps<{ partner: Party; conversationId: string }>();
const isGuest = partner.id.startsWith("guest_");
const showsDeleted = ref(false);
const { data: isOnline } = useOnline(partner.id);
const heading = useTemplateRef("heading");

// On touch devices, focus the heading. Focusing the input would open the on-screen keyboard.
onMounted(() => hasKeyboard || heading.value?.focus({ preventScroll: true }));
</script>

<template>
  <header>
    <RouterLink
      :to="{ name: 'chat', params: { id: '' } }"
      class="button plain back"
      :aria-label="t('chat.back')"
    >
      <AppIcon name="back" />
    </RouterLink>
    <UserAvatar :url="partner.avatar" :size="40" />
    <div>
      <h2 ref="heading" class="excerpt" tabindex="-1">
        <template v-if="partner.name && isGuest">{{ partner.name }}</template>
        <RouterLink v-else-if="partner.name" :to="{ name: 'user', params: { id: partner.id } }">
          {{ partner.name }}
        </RouterLink>
        <template v-else>{{ t("chat.deletedAccount") }}</template>
      </h2>
      <p v-if="partner.name && isGuest" class="small quiet">{{ t("chat.guest") }}</p>
      <p v-else-if="partner.name" class="small quiet">
        <template v-if="partner.username"
          ><bdi>{{ `@${partner.username}` }}</bdi> ·
        </template>
        <span v-if="isOnline"><span class="lamp" />{{ t("chat.online") }}</span>
        <span v-else-if="isOnline === false">{{ t("chat.offline") }}</span>
      </p>
    </div>
    <template v-if="conversationId">
      <button
        type="button"
        class="button plain deleted"
        :aria-label="t('chat.deleted.title')"
        :title="t('chat.deleted.title')"
        @click="showsDeleted = true"
      >
        <AppIcon name="flag" />{{ partner.name ? "" : t("chat.deleted.title") }}
      </button>
      <Teleport to="body">
        <ModalDialog v-model="showsDeleted" :title="t('chat.deleted.title')">
          <DeletedMessages :conversation-id="conversationId" />
        </ModalDialog>
      </Teleport>
    </template>
  </header>
</template>

<style scoped>
header {
  display: flex;
  gap: 0.75rem;
  align-items: center;
  min-block-size: 4rem;
  padding: 0.5rem 1rem;
  border-block-end: 1px solid var(--line);
}

div {
  min-inline-size: 0;
}

h2 {
  font-size: var(--step-0);
  line-height: 1.55;
}

h2 a {
  color: inherit;
}

p {
  min-block-size: 1.55em;
}

.back svg:dir(rtl) {
  transform: scaleX(-1);
}

.lamp {
  display: inline-block;
  inline-size: 0.55rem;
  block-size: 0.55rem;
  margin-inline-end: 0.35rem;
  border-radius: 50%;
  background: var(--good);
}

.deleted {
  margin-inline-start: auto;
  color: var(--quiet);
}

.back {
  margin-inline-start: -0.75rem;
}

@media (width >= 48rem) {
  .back {
    display: none;
  }
}
</style>
