/** Error handlers that treat a repeated write as a success. */
import { ApiError } from "@/api/errors";

/** Ignores the error for a like, follow or block that is already in the requested state. */
export function ignoreNoChange(error: unknown): void {
  // Check the error code, because other errors use the same HTTP statuses.
  if (!(error instanceof ApiError && error.code === "no-change")) throw error;
}

/** Ignores a 404 from a deletion. An earlier attempt may have succeeded without a response. */
export function ignoreNotFound(error: unknown): void {
  if (!(error instanceof ApiError && error.status === 404)) throw error;
}
