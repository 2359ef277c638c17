<script setup lang="ts">
/** Edits an event's line-up: the artists, their set times and their stages. */
import { nextTick, useTemplateRef } from "vue";
import ActLink from "@/events/editor/lineup/ActLink.vue";
import { toActFields, type ActFields } from "@/events/editor/lineup/lineup";
import AppIcon from "@/kit/components/AppIcon.vue";
import FormField from "@/kit/components/FormField.vue";
import { t } from "@/kit/language";

const MAX_ACTS = 50;

const acts = defineModel<ActFields[]>({ required: true });
const fieldset = useTemplateRef("fieldset");

async function focusAct(index: number): Promise<void> {
  await nextTick();
  const input = fieldset.value?.querySelectorAll(".act")[index]?.querySelector("input");
  (input ?? fieldset.value)?.focus();
}

/** Adds an act that follows the previous act on the same stage. */
function add(): void {
  const previous = acts.value.at(-1);
  acts.value.push(toActFields({ name: "", startTime: previous?.endTime, stage: previous?.stage }));
  void focusAct(acts.value.length - 1);
}

function moveUp(index: number): void {
  acts.value.splice(index - 1, 0, ...acts.value.splice(index, 1));
  void focusAct(index - 1);
}

function remove(index: number): void {
  acts.value.splice(index, 1);
  void focusAct(index);
}
</script>

<template>
  <fieldset ref="fieldset" class="stack" tabindex="-1">
    <legend>{{ t("event.lineup") }}</legend>
    <p class="quiet">{{ t("editor.lineupHint") }}</p>
    <div
      v-for="(act, index) in acts"
      :key="index"
      class="panel act"
      role="group"
      :aria-label="act.name || undefined"
    >
      <FormField v-slot="{ bind }" :label="t('editor.artist')" class="artist">
        <input
          v-bind="bind"
          v-model="act.name"
          maxlength="100"
          pattern=".*\S.*"
          required
          @input="act.artistId = ''"
        />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.setStart')">
        <input v-bind="bind" v-model="act.startTime" type="time" />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.setEnd')">
        <input v-bind="bind" v-model="act.endTime" type="time" />
      </FormField>
      <FormField v-slot="{ bind }" :label="t('editor.stage')">
        <input v-bind="bind" v-model="act.stage" maxlength="60" />
      </FormField>
      <div class="tools">
        <button
          type="button"
          class="button plain"
          :aria-label="t('editor.actMoveUp', { number: index + 1 })"
          :disabled="index === 0"
          @click="moveUp(index)"
        >
          <AppIcon name="back" class="up" />
        </button>
        <button
          type="button"
          class="button plain"
          :aria-label="t('editor.actRemove', { number: index + 1 })"
          @click="remove(index)"
        >
          <AppIcon name="cross" />
        </button>
      </div>
      <ActLink v-model:name="act.name" v-model:artist-id="act.artistId" class="link" />
    </div>
    <p v-if="acts.length < MAX_ACTS">
      <button type="button" class="button" @click="add">
        <AppIcon name="plus" />{{ t("editor.actAdd") }}
      </button>
    </p>
  </fieldset>
</template>

<style scoped>
.act {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: var(--gap-small);
  align-items: end;
  padding: var(--gap);
}

.artist,
.link {
  grid-column: 1 / -1;
}

.tools {
  display: flex;
  justify-content: end;
}

.up {
  rotate: 90deg;
}

@media (width >= 72rem) {
  .act {
    grid-template-columns: minmax(0, 3fr) 8rem 8rem minmax(0, 2fr) auto;
  }

  .artist {
    grid-column: auto;
  }
}
</style>
