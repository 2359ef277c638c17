<script setup lang="ts">
/** A snapshot's picture. It loads only on request, because reported pictures can be disturbing. */
import { useMutation } from "@pinia/colada";
import { onUnmounted, ref } from "vue";
import { fetchSnapshotPicture } from "@/admin/cases/queries";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";

const { caseId, reportId } = defineProps<{ caseId: string; reportId: string }>();

const url = ref("");
const { mutate: show, isLoading } = useMutation({
  mutation: () => fetchSnapshotPicture(caseId, reportId),
  onSuccess: (picture) => (url.value = URL.createObjectURL(picture)),
  onError: () => showToast(t("problem.generic"), "bad"),
});

function hide(): void {
  URL.revokeObjectURL(url.value);
  url.value = "";
}

function toggle(): void {
  if (url.value) hide();
  else if (!isLoading.value) show();
}

onUnmounted(hide);
</script>

<template>
  <p>
    <button
      type="button"
      class="button"
      :aria-pressed="Boolean(url)"
      :aria-disabled="isLoading"
      @click="toggle"
    >
      {{ t("admin.report.showPicture") }}
    </button>
  </p>
  <img v-if="url" :src="url" :alt="t('admin.report.picture')" />
</template>

<style scoped>
img {
  justify-self: start;
  max-block-size: 24rem;
  object-fit: contain;
}
</style>
