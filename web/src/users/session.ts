/**
 * Who is signed in on this page.
 *
 * The refresh token is in a cookie that no script can read; the access token is in memory only. All
 * tabs share the cookie and tell each other when somebody signs in or out. Without a network, a page
 * goes on with who it was last, and has no token.
 */
import createClient from "openapi-fetch";
import { computed, readonly, shallowRef } from "vue";
import { body, reach } from "@/api/answers";
import { queued } from "@/api/queue";
import type { components, paths } from "@/api/types/users";
import { forgetAllOwn, keepOwn, own } from "@/kit/ownStorage";

export type Session = components["schemas"]["SessionView"];
export type Registration = components["schemas"]["RegistrationRequest"];
export type Credentials = components["schemas"]["LoginRequest"];

const RENEW_EARLIER_MS = 30_000;
const TIMEOUT_MS = 4_000;
const LAST = "session";
// Says only that there may be a cookie, so that strangers' pages need not ask.
const HINT = "signed-in";
// Says that there is a cookie which ought to be gone; only the service can take it.
const UNFINISHED = "signing-out";

const api = createClient<paths>({ baseUrl: "/api/users", fetch: (request) => reach(request) });
const tabs = new BroadcastChannel("session");
const current = shallowRef<Session | null>(null);
let endsAt = 0;
/** Counts sign-ins and sign-outs: what was asked before one says nothing about the time after. */
let generation = 0;
let renewal: Promise<string> | undefined;
let restoring: Promise<void> | undefined;
const leaving = new Set<() => unknown>();
const leavingForGood = new Set<() => unknown>();

/** The session, `null` for a visitor. */
export const session = readonly(current) as Readonly<typeof current>;
export const userId = computed(() => current.value?.id ?? "");
export const isOrganization = computed(() => current.value?.role === "organization");

/** Whether they run the product. That only opens a way: services look at the token themselves. */
export const isPlatform = computed(() => {
  const [, claims] = (current.value?.accessToken ?? "").split(".");
  if (!claims) return false;
  const text = atob(claims.replaceAll("-", "+").replaceAll("_", "/"));
  return Boolean(JSON.parse(text).realm_access?.roles?.includes("platform"));
});

/** Has something done whenever somebody signs out, here or in another tab. */
export function onSignOut(call: () => unknown): void {
  leaving.add(call);
}

/** As `onSignOut`, but not where a session only expires. */
export function onDeliberateSignOut(call: () => unknown): void {
  leavingForGood.add(call);
}

/** Returns a token that is good for a while, an empty text for visitors; waits for `restore`. */
export async function accessToken(): Promise<string> {
  if (!current.value) return renewal ?? "";
  return Date.now() < endsAt - RENEW_EARLIER_MS ? current.value.accessToken : renew();
}

/** Returns a new access token, or an empty text where the session has ended. */
export function renew(): Promise<string> {
  const askedIn = generation;
  renewal ??= renewOnce().finally(() => {
    if (askedIn === generation) renewal = undefined;
  });
  return renewal;
}

async function renewOnce(): Promise<string> {
  const askedIn = generation;
  const { data, response } = await api.PUT("/session");
  if (askedIn !== generation) return "";
  if (data) return enter(data);
  // A queue at a door shares one address, and with it the gateway's limit.
  if (response.status < 500 && ![408, 429].includes(response.status)) leave();
  return "";
}

/** Whether somebody is signed in, or will be once `restore` has ended. */
export function mayBeSignedIn(): boolean {
  return localStorage.getItem(HINT) !== null;
}

/** Goes on with the session of an earlier page, if there was one; the first call does it for all. */
export function restore(): Promise<void> {
  restoring ??= restoreOnce();
  return restoring;
}

async function restoreOnce(): Promise<void> {
  if (mayBeSignedIn() && localStorage.getItem(UNFINISHED)) leaveForGood();
  if (!mayBeSignedIn()) return void finishSignOut();
  await unlessLate(renew().catch(() => ""));
  if (mayBeSignedIn()) current.value ??= own<Session>(LAST);
}

/**
 * Signs somebody in.
 * @throws {Failure} 401 for wrong credentials, 403 where a step at Keycloak is missing.
 */
export async function signIn(credentials: Credentials): Promise<void> {
  await finishSignOut();
  enter(await body(api.POST("/session", { body: credentials })), true);
}

/**
 * Makes an account and signs it in.
 * @throws {Failure} 400 with the field that is refused.
 */
export async function register(registration: Registration): Promise<void> {
  await finishSignOut();
  enter(await body(api.POST("/session/registration", { body: registration })), true);
}

/** Ends the session everywhere; without a connection, on this machine, and the rest once there is one. */
export async function signOut(): Promise<void> {
  localStorage.setItem(UNFINISHED, "yes");
  await unlessLate(finishSignOut());
  leaveForGood();
  tabs.postMessage("left");
}

/** Waits for a request, but not on a connection that stalls. */
function unlessLate(request: Promise<unknown>): Promise<unknown> {
  return Promise.race([request, new Promise((resolve) => setTimeout(resolve, TIMEOUT_MS))]);
}

/** Has the cookie and its session ended, if that is still to do; one request at a time. */
function finishSignOut(): Promise<unknown> {
  return queued("session", async () => {
    if (!localStorage.getItem(UNFINISHED)) return;
    const answer = await api.DELETE("/session").catch(() => undefined);
    if (answer?.response.ok) localStorage.removeItem(UNFINISHED);
  });
}

/** Leaves nothing behind for the next one at this device, what was typed included. */
function leaveForGood(): void {
  leave();
  sessionStorage.clear();
  for (const call of leavingForGood) call();
}

/** Shows a changed profile at once. */
export function changed(part: Partial<Pick<Session, "account" | "profile">>): void {
  if (current.value) current.value = { ...current.value, ...part };
}

function enter(found: Session, isNew = false): string {
  // Somebody else signed in in another tab: nothing on this page is theirs.
  if (current.value && current.value.id !== found.id) location.reload();
  if (own<Session>(LAST)?.id !== found.id) forgetAllOwn();
  endsAt = Date.now() + found.expiresIn * 1_000;
  current.value = found;
  keepOwn(LAST, { ...found, accessToken: "", expiresIn: 0 } satisfies Session);
  localStorage.setItem(HINT, "yes");
  if (isNew) {
    nextGeneration();
    localStorage.removeItem(UNFINISHED);
    tabs.postMessage("entered");
  }
  return found.accessToken;
}

function nextGeneration(): void {
  generation += 1;
  renewal = undefined;
}

function leave(): void {
  nextGeneration();
  localStorage.removeItem(HINT);
  forgetAllOwn();
  if (!current.value) return;
  current.value = null;
  for (const call of leaving) call();
}

window.addEventListener("online", () => void finishSignOut());
// The hint of another tab may come later than its message.
tabs.onmessage = ({ data }) => {
  if (data === "left") return leaveForGood();
  nextGeneration();
  void renew().catch(() => "");
};
