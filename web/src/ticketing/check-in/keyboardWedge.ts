/** Supports hand scanners, which type a code like a keyboard and finish with Enter. */
import { onScopeDispose, type Ref } from "vue";
import { isGlobalKeyPress } from "@/site/shortcuts";

/** Focuses `field` on any key press, so that barcode scanner input never triggers shortcuts. */
export function useKeyboardWedge(field: Readonly<Ref<HTMLElement | null>>): void {
  function redirectKeysToField(event: KeyboardEvent): void {
    if (!/^\S$/.test(event.key) || !isGlobalKeyPress(event)) return;
    event.stopPropagation();
    field.value?.focus({ preventScroll: true });
  }

  window.addEventListener("keydown", redirectKeysToField, true);
  onScopeDispose(() => window.removeEventListener("keydown", redirectKeysToField, true));
}
