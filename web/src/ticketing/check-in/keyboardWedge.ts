/** Supports hand scanners, which type a code like a keyboard and finish with Enter. */
import { onScopeDispose, type Ref } from "vue";
import { isGlobalKeyPress } from "@/site/shortcuts";

/** Returns whether a key press may be a character of a code, typed outside any field. */
export function isWedgeKey(event: KeyboardEvent): boolean {
  return /^\S$/.test(event.key) && isGlobalKeyPress(event);
}

/** Focuses `field` on any key press, so that barcode scanner input never triggers shortcuts. */
export function useKeyboardWedge(field: Readonly<Ref<HTMLElement | null>>): void {
  function redirectKeysToField(event: KeyboardEvent): void {
    if (!isWedgeKey(event)) return;
    event.stopPropagation();
    field.value?.focus({ preventScroll: true });
  }

  window.addEventListener("keydown", redirectKeysToField, true);
  onScopeDispose(() => window.removeEventListener("keydown", redirectKeysToField, true));
}
