<script setup lang="ts">
/** A message's picture, fetched with the user's token or read from the file being uploaded. */
import { useQuery } from "@pinia/colada";
import { ref, watchEffect } from "vue";
import { body, chat } from "@/api/client";
import type { Message } from "@/chat/queries";
import { userId } from "@/users/session";

const {
  message = undefined,
  file = undefined,
  alt,
} = defineProps<{ message?: Message; file?: File; alt: string }>();
const url = ref("");

const { data: picture } = useQuery({
  // The key is outside "chat", so that incoming messages do not refetch pictures.
  key: () => ["pictures", message?.id ?? "", message?.editedAt ?? ""],
  query: async () => {
    const path = {
      user_id: userId.value,
      conversation_id: message?.conversationId ?? "",
      message_id: message?.id ?? "",
    };
    const request = chat.GET(
      "/users/{user_id}/conversations/{conversation_id}/messages/{message_id}/picture",
      { params: { path }, parseAs: "blob" },
    );
    return (await body(request)) as Blob;
  },
  enabled: () => Boolean(message),
  staleTime: Infinity,
});

watchEffect((onCleanup) => {
  const blob = file ?? picture.value;
  if (!blob) return;
  const objectUrl = URL.createObjectURL(blob);
  url.value = objectUrl;
  onCleanup(() => URL.revokeObjectURL(objectUrl));
});
</script>

<template>
  <a v-if="url" :href="url" target="_blank"><img :src="url" :alt="alt" /></a>
  <div v-else class="skeleton" />
</template>

<style scoped>
a {
  display: block;
}

img,
.skeleton {
  block-size: 12rem;
  min-inline-size: 8rem;
  margin-block: 0.25rem;
  border-radius: var(--radius);
  object-fit: cover;
}
</style>
