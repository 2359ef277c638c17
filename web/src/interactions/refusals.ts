/** Refusals that are none to the person who asked. */
import { Failure } from "@/api/failure";

/** Lets a like, follow or block pass that another client has made, or taken back, already. */
export function passIfDone(error: unknown): void {
  // The contract has no codes for these, and the same statuses for other refusals.
  if (!(error instanceof Failure && /already$|^you do not /.test(error.message))) throw error;
}
