/** Refusals that are none to the person who asked. */
import { Failure } from "@/api/failure";

/** Lets a like, follow or block pass that another client has made, or taken back, already. */
export function passIfDone(error: unknown): void {
  // Other refusals have the same statuses.
  if (!(error instanceof Failure && error.code === "no-change")) throw error;
}

/** Lets the removal of something pass that is gone already: an earlier answer may have been lost. */
export function passIfGone(error: unknown): void {
  if (!(error instanceof Failure && error.status === 404)) throw error;
}
