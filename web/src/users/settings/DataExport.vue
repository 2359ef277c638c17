<script setup lang="ts">
/** Downloads all of the user's personal data as a ZIP archive. */
import { useMutation } from "@pinia/colada";
import { users } from "@/api/client";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import { openLink, PREFER_LINK } from "@/site/downloads";
import { userId } from "@/users/session";

const { mutate, isLoading } = useMutation({
  mutation: async () => {
    const params = { path: { user_id: userId.value } };
    return openLink(users.GET("/{user_id}/export", { params, headers: PREFER_LINK }));
  },
  // The browser waits while the archive is built.
  onSuccess: (isOpen) => isOpen && showToast(t("users.exporting")),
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
