<script setup lang="ts">
/** Keeps or revokes what former members left behind. With `member`, it also removes that member. */
import { useMutation } from "@pinia/colada";
import { reactive } from "vue";
import QueryResult from "@/kit/components/QueryResult.vue";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";
import AddedBy from "@/workspace/door/AddedBy.vue";
import MemberKeysNotice from "@/workspace/integrations/keys/MemberKeysNotice.vue";
import MemberWebhooksNotice from "@/workspace/integrations/webhooks/MemberWebhooksNotice.vue";
import {
  decideAll,
  isPreselected,
  leftoverKey,
  useLeftovers,
  type Leftover,
} from "@/workspace/team/leftovers";
import { errorText, removeMember, type Member } from "@/workspace/team/queries";

const { member = undefined } = defineProps<{ member?: Member }>();
const emit = defineEmits<{ done: [] }>();

const leftovers = useLeftovers(member);
const choices = reactive(new Map<string, boolean>());

function isSelected(item: Leftover): boolean {
  return choices.get(leftoverKey(item)) ?? isPreselected(item, member);
}

function listText(texts: string[], isCutOff: boolean): string {
  return [...texts.filter(Boolean), ...(isCutOff ? ["…"] : [])].join(", ");
}

const { mutate, isLoading } = useMutation({
  mutation: async () => {
    const items = leftovers.data.value?.items ?? [];
    // An item without a known author stays undecided, so that the next removal offers it again.
    const kept = items.filter((item) => item.addedBy && !isSelected(item));
    const revoked = items.filter(isSelected);
    // Keeping comes first, because the removal stops lead devices. A failure must not prevent it.
    const areKept = await decideAll(kept, "keep");
    if (member) await removeMember(member);
    return (await decideAll(revoked, "revoke")) && areKept;
  },
  onSuccess: (isComplete) => {
    if (member) showToast(t("teams.removed", { name: member.name }));
    if (!isComplete) showToast(t("leftovers.incomplete"), "bad");
    else if (!member) showToast(t("users.saved"));
    emit("done");
  },
  onError: (error) => showToast(errorText(error), "bad"),
});
</script>

<template>
  <form class="stack" @submit.prevent="isLoading || mutate()">
    <p v-if="member">{{ t("teams.removeHint", { name: member.name }) }}</p>
    <p v-if="member?.role === 'owner'">{{ t("leftovers.ownerHint") }}</p>
    <MemberKeysNotice v-if="member" :user-id="member.userId" />
    <MemberWebhooksNotice v-if="member" :user-id="member.userId" />
    <QueryResult v-slot="{ data }" :query="leftovers">
      <fieldset v-if="data.items.length" class="stack small">
        <legend class="strong">{{ t("leftovers.choose") }}</legend>
        <p class="quiet small">{{ t("leftovers.hint") }}</p>
        <div v-for="item in data.items" :key="leftoverKey(item)" class="item">
          <label class="row small">
            <input
              type="checkbox"
              :checked="isSelected(item)"
              @change="choices.set(leftoverKey(item), !isSelected(item))"
            />
            <span>
              <span class="strong">{{
                t(`leftovers.kind.${item.kind}`, { count: item.count })
              }}</span>
              ·
              {{
                listText(item.labels, item.kind !== "co-host" && item.count > item.labels.length)
              }}
            </span>
          </label>
          <p class="quiet small">
            {{
              listText(
                item.eventTitles,
                item.kind === "co-host" && item.count > item.eventTitles.length,
              ) || (item.eventTitles.length ? "" : t("standing.severalEvents"))
            }}
          </p>
          <p v-if="!item.addedBy" class="quiet small">{{ t("leftovers.unknownAuthor") }}</p>
          <AddedBy v-else-if="item.addedBy !== member?.userId" :user-id="item.addedBy" />
        </div>
        <p v-if="data.hasMore" class="notice">{{ t("leftovers.hasMore") }}</p>
      </fieldset>
    </QueryResult>
    <p>
      <button class="button danger" :aria-disabled="isLoading">
        {{ t(member ? "teams.remove" : "leftovers.apply") }}
      </button>
    </p>
  </form>
</template>

<style scoped>
.item label {
  flex-wrap: nowrap;
}

.item {
  padding-block-start: 0.5rem;
  border-block-start: 1px solid var(--line);
  overflow-wrap: anywhere;
}
</style>
