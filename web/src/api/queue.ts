/** Sends changes of one thing in the order in which they were made: the last one has to win. */
const tails = new Map<string, Promise<unknown>>();

/** Calls `send` once all that was queued for `subject` before has ended, well or not. */
export function queued<T>(subject: string, send: () => Promise<T>): Promise<T> {
  const tail = (tails.get(subject) ?? Promise.resolve()).then(send, send);
  tails.set(subject, tail);
  const forget = () => tails.get(subject) === tail && tails.delete(subject);
  tail.then(forget, forget);
  return tail;
}
