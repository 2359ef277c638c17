/** Serializes writes to the same resource, so that the user's last change wins. */
const tails = new Map<string, Promise<unknown>>();

/** Calls `send` after all earlier calls with the same `queueKey` have succeeded or failed. */
export function enqueue<T>(queueKey: string, send: () => Promise<T>): Promise<T> {
  const tail = (tails.get(queueKey) ?? Promise.resolve()).then(send, send);
  tails.set(queueKey, tail);
  const cleanUp = () => tails.get(queueKey) === tail && tails.delete(queueKey);
  tail.then(cleanUp, cleanUp);
  return tail;
}
