<script setup lang="ts">
/** The picture of a message, which only the two who write may see; or a file on its way. */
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
  // Apart from what is fresh again with each push: a picture stays as it is.
  key: () => ["pictures", message?.id ?? "", message?.editedAt ?? ""],
  query: async () => {
    const path = {
      user_id: userId.value,
      conversation_id: message?.conversationId ?? "",
      message_id: message?.id ?? "",
    };
    const found = chat.GET(
      "/users/{user_id}/conversations/{conversation_id}/messages/{message_id}/picture",
      { params: { path }, parseAs: "blob" },
    );
    return (await body(found)) as Blob;
  },
  enabled: () => Boolean(message),
  staleTime: Infinity,
});

watchEffect((onCleanup) => {
  const shown = file ?? picture.value;
  if (!shown) return;
  const made = URL.createObjectURL(shown);
  url.value = made;
  onCleanup(() => URL.revokeObjectURL(made));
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
