<script setup lang="ts">
/** Downloads all of the user's personal data as a ZIP archive. */
import { useMutation } from "@pinia/colada";
import { body, users } from "@/api/client";
import { saveFile } from "@/kit/files";
import { t } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { showToast } from "@/kit/toasts";
import { userId } from "@/users/session";

const { mutate, isLoading } = useMutation({
  mutation: async () => {
    const params = { path: { user_id: userId.value } };
    return body<Blob>(users.GET("/{user_id}/export", { params, parseAs: "blob" }));
  },
  onSuccess: (archive) => saveFile(archive, "eventonight-export.zip"),
  onError: (error) => showToast(rateLimitMessage(error) || t("users.exportFailed"), "bad"),
});
</script>

<template>
  <div class="stack">
    <h3>{{ t("users.export") }}</h3>
    <p class="quiet">{{ t("users.exportHint") }}</p>
    <p>
      <button type="button" class="button" :aria-disabled="isLoading" @click="mutate()">
        {{ t(isLoading ? "users.exporting" : "users.exportStart") }}
      </button>
    </p>
  </div>
</template>
