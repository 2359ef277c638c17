/** One typed client per service, all on the page's own origin. */
import createClient from "openapi-fetch";
import { reach } from "@/api/answers";
import { Failure, failure, NOT_RENEWED } from "@/api/failure";
import { queued } from "@/api/queue";
import type { paths as ChatPaths } from "@/api/types/chat";
import type { paths as EventPaths } from "@/api/types/events";
import type { paths as InteractionPaths } from "@/api/types/interactions";
import type { paths as NotificationPaths } from "@/api/types/notifications";
import type { paths as TicketingPaths } from "@/api/types/ticketing";
import type { paths as UserPaths } from "@/api/types/users";
import { accessToken, renew, userId } from "@/users/session";

export { body } from "@/api/answers";

export const chat = client<ChatPaths>("chat");
export const events = client<EventPaths>("events");
export const interactions = client<InteractionPaths>("interactions");
export const notifications = client<NotificationPaths>("notifications");
export const ticketing = client<TicketingPaths>("ticketing");
export const users = client<UserPaths>("users");

function client<Paths extends object>(service: string) {
  return createClient<Paths>({ baseUrl: `/api/${service}`, fetch: send });
}

/**
 * Returns what the site itself answers beside its pages.
 * @throws {Failure} for every answer but a good one.
 */
export async function beside<T>(path: string): Promise<T> {
  const response = await send(new Request(path));
  if (!response.ok) throw failure(response, await response.text());
  return (await response.json()) as T;
}

/**
 * Queues a change of whoever is signed in, see `queued`.
 * @throws {Failure} 401 where they have signed out by its turn: it would be the next one's.
 */
export function queuedForUser<T>(subject: string, change: () => Promise<T>): Promise<T> {
  const author = userId.value;
  return queued(`${author}:${subject}`, () =>
    author === userId.value ? change() : Promise.reject(new Failure(401, "signed out")),
  );
}

/** Sends a request as whoever is signed in; once more with a new token where theirs is refused. */
async function send(request: Request): Promise<Response> {
  const token = await accessToken();
  if (!token) return userId.value ? sendUnrenewed(request) : reach(request);
  const again = request.clone();
  const response = await reach(request, token);
  if (response.status !== 401) return response;
  const renewed = await renew();
  return renewed ? reach(again, renewed) : response;
}

/** Asks as a visitor for a user who gets no token just now; a visitor's refusal is not theirs. */
async function sendUnrenewed(request: Request): Promise<Response> {
  const response = await reach(request);
  if ([401, 403, 404].includes(response.status)) {
    throw new Failure(503, "session: not renewed", "", NOT_RENEWED);
  }
  return response;
}
