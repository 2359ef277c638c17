/**
 * Backs up unsaved form input in sessionStorage, so that it survives a reload or session expiry.
 */
import { reactive, watch } from "vue";
import { tabStorage } from "@/kit/storage";
import { session } from "@/users/session";

interface Backup<T> {
  userId: string;
  edits: Partial<T>;
}

/**
 * Returns reactive form values, restoring the user's unsaved edits if there are any.
 * @param name Identifies the form in storage.
 * @param saved The form's initial values.
 */
export function useFormBackup<T extends Record<string, string>>(name: string, saved: T) {
  const key = `unsaved-${name}`;
  const userId = session.value?.id ?? "";
  const backup = tabStorage.getJson<Backup<T>>(key);
  const isRestored = backup?.userId === userId;
  const values = reactive({ ...saved, ...(isRestored ? backup.edits : {}) }) as T;

  const edited = new Set(Object.keys(isRestored ? backup.edits : {}));
  for (const field of Object.keys(saved))
    watch(
      () => values[field],
      () => edited.add(field),
    );

  /**
   * Returns only the fields that the user edited, since another device may have changed the rest.
   */
  function pickEdited<F extends object>(fields: F): Partial<F> {
    const edits = Object.entries(fields).filter(([field]) => edited.has(field));
    return Object.fromEntries(edits) as Partial<F>;
  }

  /** Marks the submitted values as saved. Edits made during the request remain unsaved. */
  function markSaved(sent: T): void {
    for (const field of edited) if (values[field] === sent[field]) edited.delete(field);
    saved = sent;
    backUp();
  }

  function clearBackup(): void {
    tabStorage.removeItem(key);
  }

  function backUp(): void {
    const changes = Object.entries(values).filter(([field, value]) => value !== saved[field]);
    if (!changes.length) return clearBackup();
    const edits = Object.fromEntries(changes);
    tabStorage.setItem(key, JSON.stringify({ userId, edits }));
  }

  if (backup && !isRestored) clearBackup();
  watch(values, backUp);
  return { values, isRestored, pickEdited, markSaved };
}
