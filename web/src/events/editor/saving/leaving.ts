/** Keeps people from leaving what is not saved, without having been told. */
import { onScopeDispose, ref, type Ref } from "vue";
import { onBeforeRouteLeave, onBeforeRouteUpdate, type RouteLocation } from "vue-router";
import type { Saving } from "@/events/editor/saving/saving";
import { t } from "@/kit/language";
import { userId } from "@/users/session";

const WAIT_MS = 3_000;

/** Returns whether a navigation waits for the draft to be saved: another one would cancel it. */
export function useLeaving({ id, isDraft, isWhole, save, end }: Saving): Ref<boolean> {
  const isLeaving = ref(false);

  async function mayLeave(to: RouteLocation): Promise<boolean> {
    if (!userId.value || isWhole.value || (id.value && to.query.draft === id.value)) return true;
    const pause = new Promise((resolve) => setTimeout(resolve, WAIT_MS));
    isLeaving.value = true;
    if (isDraft.value) await Promise.race([save(), pause]);
    isLeaving.value = false;
    if (isWhole.value) return true;
    if (!confirm(t("editor.leave"))) return false;
    // A draft's come back when it is opened again; what would change a public event is given up.
    if (!isDraft.value) end();
    return true;
  }

  function warn(event: BeforeUnloadEvent): void {
    if (!isWhole.value) event.preventDefault();
  }

  onBeforeRouteLeave(mayLeave);
  onBeforeRouteUpdate(mayLeave);
  window.addEventListener("beforeunload", warn);
  onScopeDispose(() => window.removeEventListener("beforeunload", warn));
  return isLeaving;
}
