/** Messages between the app's tabs. */

type Channel = Pick<BroadcastChannel, "postMessage" | "onmessage">;

/** Opens a channel. If the browser denies it together with storage, each tab works alone. */
export function openTabChannel(name: string): Channel {
  try {
    return new BroadcastChannel(name);
  } catch {
    return { postMessage: () => undefined, onmessage: null };
  }
}
