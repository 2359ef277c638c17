/** Explains why the server rejected a change to a zone or a booking. */
import { ApiError } from "@/api/errors";
import { tOr } from "@/kit/language";
import { errorText as sellingErrorText } from "@/workspace/selling/errors";

/** `conflict` names the text for a 409 without a code of its own. */
export function errorText(error: unknown, conflict = ""): string {
  const fallback = sellingErrorText(error);
  if (!(error instanceof ApiError)) return fallback;
  if (error.status === 400) return tOr(`tables.invalid.${error.field}`, fallback);
  const isPlain = error.code === "conflict" && !error.field;
  return tOr(`tables.error.${isPlain ? conflict : error.code}`, fallback);
}
