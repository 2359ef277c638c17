/** Toasts and screen reader announcements. */
import { ref } from "vue";

export interface Toast {
  id: number;
  text: string;
  kind: "good" | "bad";
}

const DISPLAY_MS = 6_000;
let lastId = 0;
let clearTimer: ReturnType<typeof setTimeout> | undefined;

/** The visible toasts, oldest first. */
export const toasts = ref<Toast[]>([]);
/** The current text of the ARIA live region. */
export const announcement = ref("");

/** Shows a toast for six seconds and announces it to screen readers. */
export function showToast(text: string, kind: Toast["kind"] = "good"): void {
  const toast = { id: ++lastId, text, kind };
  toasts.value = [...toasts.value.filter((existing) => existing.text !== text), toast];
  announce(text);
  setTimeout(() => dismissToast(toast.id), DISPLAY_MS);
}

export function dismissToast(id: number): void {
  toasts.value = toasts.value.filter((toast) => toast.id !== id);
}

/** Announces a text to screen readers without displaying it. */
export function announce(text: string): void {
  // Live regions announce only changes, so append a space when the text repeats.
  announcement.value = announcement.value === text ? `${text}\u00a0` : text;
  // Clear the text later, so that screen reader users do not find an outdated announcement.
  clearTimeout(clearTimer);
  clearTimer = setTimeout(() => (announcement.value = ""), DISPLAY_MS);
}
