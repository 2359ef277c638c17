/** The code of the app's own 503: a request was turned away for want of a token. */
export const NOT_RENEWED = "session-not-renewed";

/** An answer that is none of the wished ones, in one form whatever service gave it. */
export class Failure extends Error {
  /**
   * @param status HTTP status; 0 where no answer came at all.
   * @param field which of the sent values is meant, if the service says so.
   * @param code stable name of the problem, where the service gives one.
   * @param wait seconds until trying again makes sense, 0 where that is not told.
   */
  constructor(
    readonly status: number,
    message: string,
    readonly field = "",
    readonly code = "",
    readonly wait = 0,
  ) {
    super(message);
  }

  /** Whether what was asked for may have been done all the same. */
  get isInDoubt(): boolean {
    return this.status === 0 || (this.status >= 500 && this.code !== NOT_RENEWED);
  }

  /** Whether this says nothing against the request itself: the same may go well later. */
  get isTransient(): boolean {
    return this.isInDoubt || [401, 408, 429, 503].includes(this.status);
  }
}

interface Told {
  detail?: string;
  error?: string;
  message?: string | string[];
  field?: string | null;
  code?: string;
}

/** Returns what a service said went wrong. The oldest ones answer with plain text. */
export function failure(response: Response, body: unknown): Failure {
  const wait = Number(response.headers.get("Retry-After")) || 0;
  if (typeof body !== "object" || body === null) {
    const words = typeof body === "string" ? body : "";
    return new Failure(response.status, words, fieldOf(words), "", wait);
  }
  const told = body as Told;
  const words = told.detail ?? told.message ?? told.error ?? "";
  const message = Array.isArray(words) ? words.join("; ") : words;
  const field = told.field ?? fieldOf(message);
  return new Failure(response.status, message, field, told.code, wait);
}

/** Messages begin with the field that they are about: `title: expected 3 to 200 characters`. */
function fieldOf(message: string): string {
  return /^([\w.[\]-]+): /.exec(message)?.[1] ?? "";
}
