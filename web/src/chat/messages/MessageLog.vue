<script setup lang="ts">
/**
 * The messages of a thread by day, the newest at the bottom.
 *
 * The list stands upside down in its frame: so the browser itself keeps the newest in sight, and
 * what one reads in its place while older ones come in above.
 */
import {
  computed,
  nextTick,
  onMounted,
  onUnmounted,
  ref,
  useTemplateRef,
  watch,
  type Ref,
} from "vue";
import { dayName } from "@/chat/clock";
import MessageLine from "@/chat/messages/MessageLine.vue";
import type { useOutgoing } from "@/chat/outgoing";
import type { Message, Party } from "@/chat/queries";
import { byDay, firstUnread, merged } from "@/chat/thread";
import { useDocumentVisible } from "@/kit/media";
import AppIcon from "@/kit/components/AppIcon.vue";
import MoreButton from "@/kit/components/MoreButton.vue";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const { partner, received, sending, older } = defineProps<{
  partner: Party;
  /** Oldest first. */
  received: Message[];
  sending: ReturnType<typeof useOutgoing>;
  older: {
    hasNextPage: Ref<boolean>;
    asyncStatus: Ref<string>;
    loadNextPage: () => Promise<unknown>;
  };
}>();
const emit = defineEmits<{ left: [] }>();

const AWAY_PX = 300;
const frame = useTemplateRef("frame");
const top = useTemplateRef("top");
const isVisible = useDocumentVisible();
const isAway = ref(false);
const isGrowing = ref(false);
const unreadId = ref("");
let hasLooked = false;

const days = computed(() => byDay(merged(received, sending.outgoing.value, userId.value)));

function showNewest(): void {
  frame.value?.scrollTo({ top: 0 });
}
defineExpose({ showNewest });

watch(isVisible, (visible) => visible || (hasLooked = false));
watch(
  () => received,
  async (now) => {
    sending.forget(now);
    if (hasLooked || !now.length || !isVisible.value) return;
    hasLooked = true;
    unreadId.value = firstUnread(now, userId.value);
    await nextTick();
    frame.value?.querySelector(".unread")?.scrollIntoView({ block: "nearest" });
  },
  { immediate: true },
);

async function loadNextPage(): Promise<void> {
  isGrowing.value = true;
  await older.loadNextPage();
  await nextTick();
  requestAnimationFrame(() => (isGrowing.value = false));
}

let watcher: IntersectionObserver | undefined;
onMounted(() => {
  watcher = new IntersectionObserver(
    ([seen]) => {
      const isIdle = older.asyncStatus.value === "idle";
      if (seen?.isIntersecting && older.hasNextPage.value && isIdle) void loadNextPage();
    },
    { root: frame.value, rootMargin: "400px" },
  );
  if (top.value) watcher.observe(top.value);
});
onUnmounted(() => watcher?.disconnect());
</script>

<template>
  <div class="outer">
    <div
      ref="frame"
      :class="['frame', { growing: isGrowing }]"
      role="log"
      aria-live="off"
      tabindex="0"
      :aria-label="t('chat.messages', { name: partner.name })"
      @scroll.passive="isAway = (frame?.scrollTop ?? 0) < -AWAY_PX"
    >
      <div class="days">
        <div ref="top"><MoreButton :list="{ ...older, loadNextPage }" /></div>
        <p v-if="!days.length" class="quiet first">{{ t("chat.first", { name: partner.name }) }}</p>
        <section v-for="one in days" :key="one.day" :aria-label="dayName(one.day)">
          <h3>
            <span>{{ dayName(one.day) }}</span>
          </h3>
          <ol class="lines">
            <li v-for="line in one.lines" :key="line.key">
              <p v-if="line.key === unreadId" class="unread small">{{ t("chat.new") }}</p>
              <MessageLine
                :line="line"
                :partner="partner"
                @retry="sending.retry"
                @discard="sending.discard"
                @left="emit('left')"
              />
            </li>
          </ol>
        </section>
      </div>
    </div>
    <button
      v-if="isAway"
      type="button"
      class="button main newest"
      @click="(showNewest(), emit('left'))"
    >
      <AppIcon name="back" />{{ t("chat.newest") }}
    </button>
  </div>
</template>

<style scoped>
.outer {
  position: relative;
  display: grid;
  min-block-size: 0;
}

.frame {
  display: flex;
  flex-direction: column-reverse;
  overflow-y: auto;
  overscroll-behavior: contain;
}

/* Above, nothing moves what one reads; browsers would hold on to what stands at the very top. */
.growing {
  overflow-anchor: none;
}

.frame:focus-visible {
  outline-offset: -3px;
}

.days {
  padding: 1rem;
}

.first {
  text-align: center;
}

h3 {
  display: grid;
  margin-block: 1rem;
  justify-items: center;
  font: 650 var(--step--1) / 1.5 var(--text);
  color: var(--quiet);
  border-block-end: 1px solid var(--line);
}

h3 span {
  padding-inline: 0.75rem;
  background: var(--ground);
  transform: translateY(50%);
}

.lines {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 0.5rem;
}

.unread {
  margin-block: 0.5rem;
  border-block-end: 2px solid var(--accent);
  color: var(--accent);
  font-weight: 650;
  text-align: end;
}

.newest {
  position: absolute;
  inset-block-end: 0.5rem;
  inset-inline-end: 1rem;
  box-shadow: var(--shadow);
}

.newest svg {
  transform: rotate(-90deg);
}
</style>
