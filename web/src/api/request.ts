/** Low-level helpers that send API requests and unwrap their responses. */
import { ApiError, toApiError } from "@/api/errors";
import { syncClockWith } from "@/kit/clock";

const TIMEOUT_MS = 20_000;

/**
 * Sends a request, with a bearer token if one is given.
 * @throws {ApiError} with status 0 on a network error or timeout.
 */
export async function sendRequest(request: Request, token = ""): Promise<Response> {
  const timedRequest = new Request(request, {
    signal: AbortSignal.any([request.signal, AbortSignal.timeout(TIMEOUT_MS)]),
  });
  if (token) timedRequest.headers.set("Authorization", `Bearer ${token}`);
  try {
    const sentAt = Date.now();
    const response = await fetch(timedRequest);
    syncClockWith(response, sentAt);
    return response;
  } catch (error) {
    if (request.signal.aborted) throw error;
    throw new ApiError(0, String(error));
  }
}

interface FetchResult<T> {
  data?: T;
  error?: unknown;
  response: Response;
}

/**
 * Returns the body of a successful response.
 * @throws {ApiError} if the status is not 2xx.
 */
export async function body<T>(result: Promise<FetchResult<T>>): Promise<T> {
  const { data, error, response } = await result;
  if (!response.ok) throw toApiError(response, error);
  return data as T;
}
