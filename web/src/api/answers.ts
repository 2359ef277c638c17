/** Asking a service, and reading what it answers. */
import { Failure, failure } from "@/api/failure";

const ANSWER_MS = 20_000;

/**
 * Sends a request, with an access token if there is one.
 * @throws {Failure} of status 0 where no answer comes in time.
 */
export async function reach(request: Request, token = ""): Promise<Response> {
  const sent = new Request(request, {
    signal: AbortSignal.any([request.signal, AbortSignal.timeout(ANSWER_MS)]),
  });
  if (token) sent.headers.set("Authorization", `Bearer ${token}`);
  try {
    return await fetch(sent);
  } catch (error) {
    if (request.signal.aborted) throw error;
    throw new Failure(0, String(error));
  }
}

interface Answer<T> {
  data?: T;
  error?: unknown;
  response: Response;
}

/**
 * Returns the body of a good answer.
 * @throws {Failure} for every other one.
 */
export async function body<T>(answer: Promise<Answer<T>>): Promise<T> {
  const { data, error, response } = await answer;
  if (!response.ok) throw failure(response, error);
  return data as T;
}
