<script setup lang="ts">
/** Lets the user upload, crop or remove their avatar. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { ref } from "vue";
import { body, users } from "@/api/client";
import { t } from "@/kit/language";
import { bustImageCache } from "@/kit/pictures";
import { showToast } from "@/kit/toasts";
import { showSaveError } from "@/moderation/errors";
import { acting, organizerId } from "@/teams/acting";
import { selectTeam } from "@/teams/memberships";
import PictureCrop from "@/users/profile/PictureCrop.vue";
import { updateSession, session } from "@/users/session";
import UserAvatar from "@/users/UserAvatar.vue";

const cache = useQueryCache();
const picture = ref<ImageBitmap | null>(null);

const { mutate, isLoading } = useMutation({
  mutation: (content: Blob | null) => {
    const form = new FormData();
    // Without a file, the service resets the avatar and returns the default image's URL.
    if (content) form.set("avatar", content, "avatar.jpg");
    const options = { body: {}, bodySerializer: () => form };
    const params = { path: { user_id: organizerId.value } };
    return body(users.POST("/{user_id}/avatar", { params, ...options }));
  },
  onSuccess: ({ avatarUrl }) => {
    bustImageCache(organizerId.value);
    if (acting.value) {
      acting.value = { ...acting.value, avatar: avatarUrl };
      selectTeam(acting.value);
    } else if (session.value)
      updateSession({ profile: { ...session.value.profile, avatar: avatarUrl } });
    picture.value = null;
    void cache.invalidateQueries({ key: ["users"] });
    showToast(t("users.saved"));
  },
  onError: (error) => showSaveError(error),
});

async function open(event: Event): Promise<void> {
  const field = event.target as HTMLInputElement;
  const file = field.files?.[0];
  field.value = "";
  if (!file) return;
  picture.value = await createImageBitmap(file).catch(() => null);
  if (!picture.value) showToast(t("users.invalidImage"), "bad");
}
</script>

<template>
  <div class="row">
    <UserAvatar v-if="session" :url="acting?.avatar ?? session.profile.avatar" :size="96" />
    <div class="stack small">
      <label class="button">
        {{ t("users.choosePicture") }}
        <input type="file" accept="image/*" class="unseen" @change="open" />
      </label>
      <button type="button" class="button plain" :aria-disabled="isLoading" @click="mutate(null)">
        {{ t("users.removePicture") }}
      </button>
    </div>
    <PictureCrop
      v-if="picture"
      :picture="picture"
      :is-saving="isLoading"
      @cut="mutate"
      @cancel="picture = null"
    />
  </div>
</template>

<style scoped>
label {
  position: relative;
}

label:focus-within {
  outline: 3px solid var(--accent);
  outline-offset: 2px;
}
</style>
