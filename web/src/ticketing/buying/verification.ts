/** Resumes a checkout when the buyer has verified their email address, on any device. */
import { watch } from "vue";
import { useDocumentVisible } from "@/kit/media";
import { hasVerifiedEmail, refreshAccessToken } from "@/users/session";

const POLL_MS = 5_000;
// After this time, the buyer may have bought the tickets on another device, so a click is required.
const MAX_WAIT_MS = 5 * 60_000;

/** Polls the verification status while the tab is visible, and calls `resume` once it is set. */
export function useResumeWhenVerified(isBlocked: () => boolean, resume: () => unknown): void {
  const isVisible = useDocumentVisible();
  let deadline = 0;
  watch(isBlocked, () => (deadline = Date.now() + MAX_WAIT_MS), { flush: "sync" });
  const isWaiting = () => isBlocked() && isVisible.value;
  // Only a new access token carries the new status.
  const refresh = () => void refreshAccessToken().catch(() => undefined);

  watch(isWaiting, (waiting, _previous, onCleanup) => {
    if (!waiting) return;
    refresh();
    const timer = setInterval(
      () => (Date.now() > deadline ? clearInterval(timer) : refresh()),
      POLL_MS,
    );
    onCleanup(() => clearInterval(timer));
  });
  watch(
    () => isWaiting() && hasVerifiedEmail.value,
    (isVerified) => isVerified && Date.now() <= deadline && resume(),
    { once: true },
  );
}
