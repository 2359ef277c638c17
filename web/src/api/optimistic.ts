/** Optimistic updates: a change is shown at once, and taken back by itself if it is not saved. */
import { useMutation, useQueryCache } from "@pinia/colada";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import { userId } from "@/users/session";

interface Options<Value, Change> {
  /** Of the query that shows the value; it has the user's id in it. */
  key: (change: Change) => string[];
  /** Returns the value after a change; before the first read there is none. */
  apply: (value: Value | undefined, change: Change) => Value | undefined;
  send: (change: Change) => Promise<unknown>;
  /** Whether a read costs too much to follow changes of which nothing is in doubt. */
  isCostly?: boolean;
  onSettled?: (change: Change) => void;
}

/** The changes of one value that are on their way, and what the service has without them. */
interface InFlight<Value> {
  confirmed: Value | undefined;
  changes: Set<(value: Value | undefined) => Value | undefined>;
  /** A read was cancelled, or a change failed, which may have arrived all the same. */
  isInDoubt: boolean;
}

const byKey = new Map<string, unknown>();

/** Shows the confirmed value with all unanswered changes, and reads it anew after the last one. */
export function useOptimisticUpdate<Value, Change>(options: Options<Value, Change>) {
  const cache = useQueryCache();

  function inFlight(key: string[]): InFlight<Value> {
    if (!byKey.has(key.join())) {
      const confirmed = cache.getQueryData<Value>(key);
      byKey.set(key.join(), { confirmed, changes: new Set(), isInDoubt: confirmed === undefined });
    }
    return byKey.get(key.join()) as InFlight<Value>;
  }

  function show(key: string[], state: InFlight<Value>): void {
    // The answer to a read that began earlier would undo it.
    if (cache.get(key)?.pending) state.isInDoubt = true;
    cache.cancelQueries({ key, exact: true });
    const shown = [...state.changes].reduce((value, apply) => apply(value), state.confirmed);
    cache.setQueryData(key, shown);
    if (!state.changes.size && (state.isInDoubt || !options.isCostly)) {
      cache.invalidateQueries({ key, exact: true }).catch(() => undefined);
    }
  }

  return useMutation({
    mutation: options.send,
    onMutate: (change: Change) => {
      const key = options.key(change);
      const state = inFlight(key);
      const apply = (value: Value | undefined) => options.apply(value, change);
      state.changes.add(apply);
      show(key, state);
      return { begun: { key, state, apply, author: userId.value } };
    },
    onSettled: (_answer, error, change, { begun }) => {
      if (!begun) return;
      const { key, state, apply, author } = begun;
      state.changes.delete(apply);
      if (!state.changes.size) byKey.delete(key.join());
      if (error) state.isInDoubt = true;
      else state.confirmed = apply(state.confirmed);
      if (author !== userId.value) return;
      show(key, state);
      if (error) tell(t("problem.notSaved"), "bad");
      options.onSettled?.(change);
    },
  });
}
