<script setup lang="ts">
/** The organization's barred list, which applies to all its events. */
import { useMutation } from "@pinia/colada";
import { computed, ref, useTemplateRef } from "vue";
import { body, ticketing } from "@/api/client";
import { uniqueItems } from "@/api/pagination";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import ModalDialog from "@/kit/components/ModalDialog.vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { useFocusFallback } from "@/kit/focus";
import { locale, t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import BarForm from "@/workspace/barred/BarForm.vue";
import { organizationPath, useBars, type Bar } from "@/workspace/barred/queries";
import { errorText } from "@/workspace/door/errors";
import { useRefresh } from "@/workspace/door/queries";
import ConfirmButton from "@/workspace/selling/ConfirmButton.vue";

defineProps<{ ownEventId: string | undefined }>();

const list = useBars();
const bars = computed(() => uniqueItems(list.data.value, ({ id }) => id));
const isFormOpen = ref(false);
useFocusFallback(useTemplateRef("section"));
const { mutate: lift } = useMutation({
  mutation: ({ id }: Bar) => {
    const params = { path: { ...organizationPath(), bar_id: id } };
    return body(ticketing.DELETE("/organizations/{organization_id}/bars/{bar_id}", { params }));
  },
  onSuccess: (_, bar) => showToast(t("barred.lifted", { name: nameOf(bar) })),
  onError: (error) => showToast(errorText(error), "bad"),
  onSettled: useRefresh(),
});

function nameOf({ name }: Bar): string {
  return name || t("barred.nameLost");
}

function describe({ email, username, expiresAt }: Bar): string {
  const date = new Date(expiresAt).toLocaleDateString(locale.value, { dateStyle: "medium" });
  return [email, username && `@${username}`, t("barred.until", { date })]
    .filter(Boolean)
    .join(" · ");
}
</script>

<template>
  <section ref="section" class="panel stack" tabindex="-1" aria-labelledby="barred-list">
    <div class="row apart">
      <h2 id="barred-list">{{ t("barred.list") }}</h2>
      <button type="button" class="button main" @click="isFormOpen = true">
        {{ t("barred.add") }}
      </button>
    </div>
    <p class="quiet">{{ t("barred.intro") }}</p>
    <QueryResult :query="list">
      <ul v-if="bars.length">
        <li v-for="bar in bars" :key="bar.id" class="row apart">
          <div class="details">
            <p class="strong">
              <bdi>{{ nameOf(bar) }}</bdi>
            </p>
            <p v-if="bar.reason" class="small">{{ bar.reason }}</p>
            <p class="quiet small">{{ describe(bar) }}</p>
          </div>
          <ConfirmButton
            :label="t('barred.lift')"
            :subject="nameOf(bar)"
            :warning="t('barred.liftHint')"
            @confirm="lift(bar)"
          />
        </li>
      </ul>
      <LoadMoreButton :list="list" shrinks />
    </QueryResult>
    <ModalDialog v-model="isFormOpen" :title="t('barred.add')">
      <BarForm :event-id="ownEventId" @saved="isFormOpen = false" />
    </ModalDialog>
  </section>
</template>

<style scoped>
h2 {
  font-size: var(--step-1);
}

li {
  padding-block: 0.75rem;
  border-block-start: 1px solid var(--line);
}

.details {
  flex: 1 1 10rem;
  min-inline-size: 0;
  overflow-wrap: anywhere;
}
</style>
