/** Code of the client-side 503 for a request that was rejected because no token was available. */
export const TOKEN_UNAVAILABLE = "session-not-renewed";
/** Code of the gateway's 429. Its limits apply to everyone who shares the IP address. */
export const NETWORK_LIMIT = "network-limit";
/** Code of the 400 for a name that imitates the site. */
export const RESERVED_NAME = "reserved-name";

/** The gateway and the legacy routes of the users service send plain text without a code. */
const CODE_BY_TEXT: [RegExp, string][] = [
  [/^(Too Many Requests|max connections reached)/, NETWORK_LIMIT],
  [/^\w+: must not imitate /, RESERVED_NAME],
];

/** A failed API request, normalized across the error formats of all services. */
export class ApiError extends Error {
  /**
   * @param status The HTTP status, or 0 if no response arrived.
   * @param field The first invalid request field, if the service names one.
   * @param code The machine-readable error code, if any.
   * @param retryAfter Seconds to wait before retrying, or 0 if unspecified.
   */
  constructor(
    readonly status: number,
    message: string,
    readonly field = "",
    readonly code = "",
    readonly retryAfter = 0,
  ) {
    super(message);
  }

  /** Whether the server may have applied the request despite the error. */
  get isOutcomeUnknown(): boolean {
    return this.status === 0 || (this.status >= 500 && this.code !== TOKEN_UNAVAILABLE);
  }

  /** Whether the same request may succeed if it is retried later. */
  get isTransient(): boolean {
    return this.isOutcomeUnknown || [401, 408, 429, 503].includes(this.status);
  }
}

export function isNotFound(error: unknown): boolean {
  return error instanceof ApiError && error.status === 404;
}

/** The fields of RFC 9457 problem details and of the legacy error formats. */
interface ErrorBody {
  detail?: string;
  error?: string;
  message?: string | string[];
  errors?: { field: string }[];
  code?: string;
}

/** Converts an error response with a JSON or plain-text body to an `ApiError`. */
export function toApiError(response: Response, body: unknown): ApiError {
  const retryAfter = Number(response.headers.get("Retry-After")) || 0;
  if (typeof body !== "object" || body === null) {
    const text = typeof body === "string" ? body : "";
    const code = CODE_BY_TEXT.find(([pattern]) => pattern.test(text))?.[1];
    return new ApiError(response.status, text, fieldOf(text), code, retryAfter);
  }
  const errorBody = body as ErrorBody;
  const text = errorBody.detail ?? errorBody.message ?? errorBody.error ?? "";
  const message = Array.isArray(text) ? text.join("; ") : text;
  const field = errorBody.errors?.[0]?.field ?? fieldOf(message);
  return new ApiError(response.status, message, field, errorBody.code, retryAfter);
}

/** Converts an error response to an `ApiError` without consuming its body. */
export async function readApiError(response: Response): Promise<ApiError> {
  const copy = response.clone();
  const isJson = response.headers.get("Content-Type")?.includes("json");
  return toApiError(response, await (isJson ? copy.json() : copy.text()).catch(() => undefined));
}

/** Extracts the field name from a message such as `title: expected 3 to 200 characters`. */
function fieldOf(message: string): string {
  return /^([\w.[\]-]+): /.exec(message)?.[1] ?? "";
}
