/** Marks the API requests that a team member sends for an organization. */
import { acting, type Membership } from "@/teams/acting";

const HEADER = "X-Organization-Id";

// Personal operations, such as chat, respond to the header with 403. A test compares these paths
// with `x-team-permissions` in the OpenAPI documents.
const TEAM_PATHS = [
  /^events\/(venues\/[^/]+)?$/,
  /^events\/(?!(calendar|feed|health|sitemap|tags)\b)[^/]+(\/(poster|collaboration|calendar))?$/,
  /^events\/artists\/(?!followed$)[^/]+$/,
  /^events\/[^/]+\/publication$/,
  /^events\/series\/[^/]+\/(schedule|nights|decisions)$/,
  /^events\/series\/[^/]+$/,
  /^events\/organizations\/[^/]+\/leftovers\b/,
  /^ticketing\/(admission$|receipts\/|table-zones\/|ticket-types\/(?!values$)[^/]+$)/,
  /^ticketing\/events\/(?![^/]+\/(guest-messages|consent-requests|sale-alert)$)/,
  /^ticketing\/organizations\/[^/]+\/(?!verification$)/,
  /^ticketing\/orders\/[^/]+(\/(cancellation|refund|refund\/retry|resend))?$/,
  /^ticketing\/orders\/[^/]+\/disputes(\/[^/]+\/response)?$/,
  /^ticketing\/tickets\/[^/]+\/(admission|reissue|verify)$/,
  /^interactions\/events\/.+\/reply$/,
  /^interactions\/organizations\/[^/]+\/(insights|reviews|views\/\w+)$/,
  /^notifications\/campaigns\b/,
  /^users\/organizations\//,
];

type RejectionListener = (code: string, organizationId: string) => void;
let rejectionListener: RejectionListener | undefined;

/** Returns whether an API path is open to the members of an organization's team. */
export function isTeamPath(pathname: string, organizationId: string): boolean {
  const path = pathname.replace(/^\/api\//, "");
  // The member's own account has the same routes as the organization's, so compare the ID.
  const isProfile = [`users/${organizationId}`, `users/${organizationId}/avatar`].includes(path);
  return isProfile || TEAM_PATHS.some((pattern) => pattern.test(path));
}

/** Returns whether a request reads an event outside the member's limit, such as their ticket's. */
function readsOtherEvent(method: string, pathname: string, { eventIds }: Membership): boolean {
  const eventId = /^\/api\/events\/([\da-f-]{24,})$/.exec(pathname)?.[1];
  return method === "GET" && Boolean(eventId && eventIds && !eventIds.includes(eventId));
}

/** Returns whether a request reads the public page of a series. Only changes need the team. */
function readsPublicSeries(method: string, pathname: string): boolean {
  return method === "GET" && /^\/api\/events\/series\/[^/]+$/.test(pathname);
}

/** Sets the listener for 403 responses to requests that were sent for an organization. */
export function onTeamRejection(listener: RejectionListener): void {
  rejectionListener = listener;
}

/** Sends a request, with the organization's ID if the page acts for one and the path allows it. */
export async function sendForTeam(
  request: Request,
  send: (request: Request) => Promise<Response>,
): Promise<Response> {
  if (!acting.value) return send(request);
  const { organizationId } = acting.value;
  const { pathname } = new URL(request.url);
  if (
    !isTeamPath(pathname, organizationId) ||
    readsPublicSeries(request.method, pathname) ||
    readsOtherEvent(request.method, pathname, acting.value)
  )
    return send(request);
  request.headers.set(HEADER, organizationId);
  const response = await send(request);
  if (response.status === 403) {
    const problem = response.clone().json() as Promise<{ code?: string }>;
    rejectionListener?.((await problem.catch(() => undefined))?.code ?? "", organizationId);
  }
  return response;
}
