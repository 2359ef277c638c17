<script setup lang="ts">
/**
 * The messages of a conversation, grouped by day, with the newest at the bottom.
 *
 * The scroll container is reversed with CSS. The browser therefore sticks to the newest message and
 * keeps the scroll position when older messages load.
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
import MessageLine from "@/chat/messages/MessageLine.vue";
import type { useOutgoing } from "@/chat/outgoing";
import type { Message, Party } from "@/chat/queries";
import { groupByDay, firstUnreadId, mergeMessages } from "@/chat/thread";
import { formatChatDay } from "@/chat/timestamps";
import AppIcon from "@/kit/components/AppIcon.vue";
import LoadMoreButton from "@/kit/components/LoadMoreButton.vue";
import { t } from "@/kit/language";
import { useDocumentVisible } from "@/kit/media";
import { userId } from "@/users/session";

const { partner, received, outbox, older } = defineProps<{
  partner: Party;
  /** The messages loaded from the server, oldest first. */
  received: Message[];
  outbox: ReturnType<typeof useOutgoing>;
  older: {
    hasNextPage: Ref<boolean>;
    asyncStatus: Ref<string>;
    loadNextPage: () => Promise<unknown>;
  };
}>();
const emit = defineEmits<{ focusLost: [] }>();

const SCROLLED_UP_PX = 300;
const frame = useTemplateRef("frame");
const top = useTemplateRef("top");
const isVisible = useDocumentVisible();
const isScrolledUp = ref(false);
const isLoadingOlder = ref(false);
const unreadId = ref("");
let hasPlacedUnreadMarker = false;

const days = computed(() =>
  groupByDay(mergeMessages(received, outbox.outgoing.value, userId.value)),
);

function showNewest(): void {
  frame.value?.scrollTo({ top: 0 });
}
defineExpose({ showNewest });

watch(isVisible, (visible) => visible || (hasPlacedUnreadMarker = false));
watch(
  () => received,
  async (messages) => {
    outbox.removeDelivered(messages);
    if (hasPlacedUnreadMarker || !messages.length || !isVisible.value) return;
    hasPlacedUnreadMarker = true;
    unreadId.value = firstUnreadId(messages, userId.value);
    await nextTick();
    frame.value?.querySelector(".unread")?.scrollIntoView({ block: "nearest" });
  },
  { immediate: true },
);

async function loadNextPage(): Promise<void> {
  isLoadingOlder.value = true;
  await older.loadNextPage();
  await nextTick();
  requestAnimationFrame(() => (isLoadingOlder.value = false));
}

let observer: IntersectionObserver | undefined;
onMounted(() => {
  observer = new IntersectionObserver(
    ([entry]) => {
      const isIdle = older.asyncStatus.value === "idle";
      if (entry?.isIntersecting && older.hasNextPage.value && isIdle) void loadNextPage();
    },
    { root: frame.value, rootMargin: "400px" },
  );
  if (top.value) observer.observe(top.value);
});
onUnmounted(() => observer?.disconnect());
</script>

<template>
  <div class="outer">
    <div
      ref="frame"
      :class="['frame', { growing: isLoadingOlder }]"
      role="log"
      aria-live="off"
      tabindex="0"
      :aria-label="t('chat.messages', { name: partner.name })"
      @scroll.passive="isScrolledUp = (frame?.scrollTop ?? 0) < -SCROLLED_UP_PX"
    >
      <div class="days">
        <div ref="top"><LoadMoreButton :list="{ ...older, loadNextPage }" /></div>
        <p v-if="!days.length" class="quiet first">
          {{ t("chat.conversationStart", { name: partner.name || t("chat.deletedAccount") }) }}
        </p>
        <section v-for="group in days" :key="group.day" :aria-label="formatChatDay(group.day)">
          <h3>
            <span>{{ formatChatDay(group.day) }}</span>
          </h3>
          <ol class="lines">
            <li v-for="line in group.lines" :key="line.key">
              <p v-if="line.key === unreadId" class="unread small">{{ t("chat.new") }}</p>
              <MessageLine
                :line="line"
                :partner="partner"
                @retry="outbox.retry"
                @discard="outbox.discard"
                @focus-lost="emit('focusLost')"
              />
            </li>
          </ol>
        </section>
      </div>
    </div>
    <button
      v-if="isScrolledUp"
      type="button"
      class="button main newest"
      @click="(showNewest(), emit('focusLost'))"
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

/* Disable scroll anchoring while older messages load, or the browser would stick to the top. */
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
