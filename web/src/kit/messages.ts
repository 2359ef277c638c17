/** Short messages that come and go, and are read out. */
import { ref } from "vue";

export interface Message {
  id: number;
  text: string;
  kind: "good" | "bad";
}

const SHOWN_MS = 6_000;
let last = 0;
let silence: ReturnType<typeof setTimeout> | undefined;

/** What is shown now, the newest last. */
export const messages = ref<Message[]>([]);
/** What screen readers say next. */
export const announcement = ref("");

/** Shows a message for a while, and has it read out. */
export function tell(text: string, kind: Message["kind"] = "good"): void {
  const message = { id: ++last, text, kind };
  messages.value = [...messages.value.filter((one) => one.text !== text), message];
  announce(text);
  setTimeout(() => dismiss(message.id), SHOWN_MS);
}

export function dismiss(id: number): void {
  messages.value = messages.value.filter((message) => message.id !== id);
}

/** Has something read out that is plain to see for others. */
export function announce(text: string): void {
  // The same words twice would be no change, and so not be read.
  announcement.value = announcement.value === text ? `${text}\u00a0` : text;
  // Who reads the page later would take it for news.
  clearTimeout(silence);
  silence = setTimeout(() => (announcement.value = ""), SHOWN_MS);
}
