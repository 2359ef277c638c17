/** What is typed into a form and not saved yet, kept in this tab while its writer signs in again. */
import { reactive, watch } from "vue";
import { session } from "@/users/session";

interface Kept<T> {
  userId: string;
  typed: Partial<T>;
}

/**
 * Returns the values of a form, with what somebody had typed when their session ended or the page
 * was loaded again.
 * @param name of the form.
 * @param saved what the form begins with.
 */
export function useUnsaved<T extends Record<string, string>>(name: string, saved: T) {
  const key = `unsaved-${name}`;
  const userId = session.value?.id ?? "";
  const kept = JSON.parse(sessionStorage.getItem(key) ?? "null") as Kept<T> | null;
  const isRestored = kept?.userId === userId;
  const values = reactive({ ...saved, ...(isRestored ? kept.typed : {}) }) as T;

  const edited = new Set(Object.keys(isRestored ? kept.typed : {}));
  for (const field of Object.keys(saved))
    watch(
      () => values[field],
      () => edited.add(field),
    );

  /** Returns those of some fields that were typed in: another device may have changed the rest. */
  function typedOf<F extends object>(fields: F): Partial<F> {
    const typed = Object.entries(fields).filter(([field]) => edited.has(field));
    return Object.fromEntries(typed) as Partial<F>;
  }

  /** Notes values as saved; what was typed while they were on their way is not. */
  function noteSaved(sent: T): void {
    for (const field of edited) if (values[field] === sent[field]) edited.delete(field);
    saved = sent;
    backUp();
  }

  function forget(): void {
    sessionStorage.removeItem(key);
  }

  function backUp(): void {
    const changes = Object.entries(values).filter(([field, value]) => value !== saved[field]);
    if (!changes.length) return forget();
    const typed = Object.fromEntries(changes);
    sessionStorage.setItem(key, JSON.stringify({ userId, typed }));
  }

  if (kept && !isRestored) forget();
  watch(values, backUp);
  return { values, isRestored, typedOf, noteSaved };
}
