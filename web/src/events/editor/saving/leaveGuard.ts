/** Warns the user before leaving the editor with unsaved changes. */
import { onScopeDispose, ref, type Ref } from "vue";
import { onBeforeRouteLeave, onBeforeRouteUpdate, type RouteLocation } from "vue-router";
import type { Saving } from "@/events/editor/saving/saving";
import { t } from "@/kit/language";
import { hasLostAccess } from "@/teams/acting";
import { userId } from "@/users/session";

const TIMEOUT_MS = 3_000;

/**
 * Guards navigation away from the editor.
 *
 * The returned ref is true while a navigation waits for a save. Callers must not navigate during
 * that time, because doing so would cancel the waiting navigation.
 */
export function useLeaveGuard({ id, isDraft, isFullySaved, save, discard }: Saving): Ref<boolean> {
  const isLeaving = ref(false);

  async function mayLeave(to: RouteLocation): Promise<boolean> {
    if (hasLostAccess.value) return true;
    if (!userId.value || isFullySaved.value || (id.value && to.query.draft === id.value))
      return true;
    const timeout = new Promise((resolve) => setTimeout(resolve, TIMEOUT_MS));
    isLeaving.value = true;
    if (isDraft.value) await Promise.race([save(), timeout]);
    isLeaving.value = false;
    if (isFullySaved.value) return true;
    if (!confirm(t("editor.leave"))) return false;
    // Edits to a draft are restored from the backup later. Edits to a published event are
    // discarded.
    if (!isDraft.value) discard();
    return true;
  }

  function warn(event: BeforeUnloadEvent): void {
    if (!isFullySaved.value) event.preventDefault();
  }

  onBeforeRouteLeave(mayLeave);
  onBeforeRouteUpdate(mayLeave);
  window.addEventListener("beforeunload", warn);
  onScopeDispose(() => window.removeEventListener("beforeunload", warn));
  return isLeaving;
}
