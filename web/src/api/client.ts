/** One typed client per service, all on the page's own origin. */
import createClient from "openapi-fetch";
import { ref } from "vue";
import { apiContext } from "@/api/context";
import { ApiError, NETWORK_LIMIT, readApiError, toApiError, TOKEN_UNAVAILABLE } from "@/api/errors";
import { enqueue } from "@/api/queue";
import { sendRequest } from "@/api/request";
import type { paths as ChatPaths } from "@/api/types/chat";
import type { paths as EventPaths } from "@/api/types/events";
import type { paths as InteractionPaths } from "@/api/types/interactions";
import type { paths as NotificationPaths } from "@/api/types/notifications";
import type { paths as TicketingPaths } from "@/api/types/ticketing";
import type { paths as UserPaths } from "@/api/types/users";

export { body } from "@/api/request";

export const chat = client<ChatPaths>("chat");
export const events = client<EventPaths>("events");
export const interactions = client<InteractionPaths>("interactions");
export const notifications = client<NotificationPaths>("notifications");
export const ticketing = client<TicketingPaths>("ticketing");
export const users = client<UserPaths>("users");

/** The number of requests that were denied because an account is suspended. */
export const suspendedRequestCount = ref(0);
/** The number of requests that the gateway's rate limits rejected. */
export const networkLimitCount = ref(0);

function client<Paths extends object>(service: string) {
  return createClient<Paths>({ baseUrl: `/api/${service}`, fetch: send });
}

/**
 * Fetches JSON from a frontend endpoint that has no typed client.
 * @throws {ApiError} if the request fails.
 */
export async function fetchJson<T>(path: string): Promise<T> {
  const response = await send(new Request(path));
  if (!response.ok) throw toApiError(response, await response.text());
  return (await response.json()) as T;
}

/**
 * Queues a write on behalf of the signed-in user. See `enqueue`.
 * @throws {ApiError} 401 if the user signs out first, so the write is never sent as another user.
 */
export function queuedForUser<T>(queueKey: string, change: () => Promise<T>): Promise<T> {
  const { userId } = apiContext();
  const queuedBy = userId.value;
  return enqueue(`${queuedBy}:${queueKey}`, () =>
    queuedBy === userId.value ? change() : Promise.reject(new ApiError(401, "signed out")),
  );
}

async function send(request: Request): Promise<Response> {
  // A guest buyer's token takes the place of the session.
  if (request.headers.has("Authorization")) return sendRequest(request);
  const { sendForTeam, sendWithStepUp } = apiContext();
  const response = await sendWithStepUp(request, (attempt) => sendForTeam(attempt, sendWithToken));
  if (response.status === 403 && (await readApiError(response)).code === "account-suspended")
    suspendedRequestCount.value += 1;
  if (response.status === 429 && (await readApiError(response)).code === NETWORK_LIMIT)
    networkLimitCount.value += 1;
  return response;
}

/** Sends a request with the user's access token. On 401, refreshes the token and retries once. */
async function sendWithToken(request: Request): Promise<Response> {
  const { accessToken, refreshAccessToken, userId } = apiContext();
  const token = await accessToken();
  if (!token) return userId.value ? sendWithoutToken(request) : sendRequest(request);
  const retryRequest = request.clone();
  const response = await sendRequest(request, token);
  if (response.status !== 401) return response;
  const newToken = await refreshAccessToken();
  return newToken ? sendRequest(retryRequest, newToken) : response;
}

/**
 * Sends a signed-in user's request anonymously because the token could not be refreshed.
 *
 * A 401, 403 or 404 may be caused by the missing token, so it is reported as a transient 503.
 */
async function sendWithoutToken(request: Request): Promise<Response> {
  const response = await sendRequest(request);
  if ([401, 403, 404].includes(response.status)) {
    throw new ApiError(503, "session: not renewed", "", TOKEN_UNAVAILABLE);
  }
  return response;
}
