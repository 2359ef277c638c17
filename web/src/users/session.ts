/**
 * The signed-in user's session.
 *
 * The refresh token is in an HttpOnly cookie, and the access token is in memory only. Tabs share
 * the cookie and broadcast sign-ins and sign-outs to each other. Offline, the app restores the last
 * user without a token.
 */
import createClient from "openapi-fetch";
import { computed, readonly, shallowRef } from "vue";
import { enqueue } from "@/api/queue";
import { body, sendRequest } from "@/api/request";
import type { components, paths } from "@/api/types/users";
import { deviceStorage, tabStorage } from "@/kit/storage";
import { openTabChannel } from "@/kit/tabs";
import { clearUserItems, setUserItem, getUserItem } from "@/kit/userStorage";
import { openChallenge, setStepUpToken, shareStepUpToken } from "@/users/stepUp";

export type Session = components["schemas"]["SessionView"];
export type Registration = components["schemas"]["BrowserRegistrationRequest"];
export type Credentials = components["schemas"]["LoginRequest"];

interface Claims {
  realm_access?: { roles?: string[] };
  email_verified?: boolean;
  amr?: string[];
}

const REFRESH_MARGIN_MS = 30_000;
const TIMEOUT_MS = 4_000;
const LAST_SESSION_KEY = "session";
// Marks that a session cookie may exist, so that visitors can skip the refresh request.
const SIGNED_IN_KEY = "signed-in";
// Marks a sign-out that has not reached the server. Only the server can delete the cookie.
const PENDING_SIGN_OUT_KEY = "signing-out";

const api = createClient<paths>({
  baseUrl: "/api/users",
  fetch: (request) => sendRequest(request),
});
const tabs = openTabChannel("session");
const current = shallowRef<Session | null>(null);
let expiresAt = 0;
/** Incremented on each sign-in and sign-out, so that responses to older requests are ignored. */
let generation = 0;
let pendingRefresh: Promise<string> | undefined;
let restoring: Promise<void> | undefined;
const signOutListeners = new Set<() => unknown>();
const deliberateSignOutListeners = new Set<() => unknown>();

/** The current session, or `null` for a visitor. */
export const session = readonly(current) as Readonly<typeof current>;
export const userId = computed(() => current.value?.id ?? "");
export const isOrganization = computed(() => current.value?.role === "organization");

/** The access token's claims. They affect only the UI: services verify the token themselves. */
const claims = computed<Claims>(() => {
  const [, payload] = (current.value?.accessToken ?? "").split(".");
  return payload ? JSON.parse(atob(payload.replaceAll("-", "+").replaceAll("_", "/"))) : {};
});
export const isPlatformAdmin = computed(() =>
  Boolean(claims.value.realm_access?.roles?.includes("platform")),
);
export const isAdministrator = computed(() =>
  Boolean(claims.value.realm_access?.roles?.includes("admin")),
);
/** Administrators and support agents, who can open the admin area. */
export const isStaff = computed(
  () => isAdministrator.value || Boolean(claims.value.realm_access?.roles?.includes("support")),
);
export const hasSecondFactor = computed(() =>
  Boolean(claims.value.amr?.some((method) => ["otp", "pop"].includes(method))),
);
export const hasVerifiedEmail = computed(() => Boolean(claims.value.email_verified));

/** Registers a listener for the end of the session, by expiry or by a sign-out in any tab. */
export function onSignOut(listener: () => unknown): void {
  signOutListeners.add(listener);
}

/** Registers a listener for explicit sign-outs. It is not called when a session expires. */
export function onDeliberateSignOut(listener: () => unknown): void {
  deliberateSignOutListeners.add(listener);
}

/** Returns an access token, refreshing it shortly before expiry. Returns "" for visitors. */
export async function accessToken(): Promise<string> {
  if (!current.value) return pendingRefresh ?? "";
  return Date.now() < expiresAt - REFRESH_MARGIN_MS
    ? current.value.accessToken
    : refreshAccessToken();
}

/** Refreshes the access token. Returns an empty string if the server does not issue one. */
export function refreshAccessToken(): Promise<string> {
  const requestGeneration = generation;
  pendingRefresh ??= requestAccessToken().finally(() => {
    if (requestGeneration === generation) pendingRefresh = undefined;
  });
  return pendingRefresh;
}

async function requestAccessToken(): Promise<string> {
  const requestGeneration = generation;
  const { data, response } = await api.PUT("/session");
  if (requestGeneration !== generation) return "";
  if (data) return setSession(data);
  // Stay signed in on transient errors. Attendees at a venue can share one IP and its rate limit.
  if (response.status < 500 && ![408, 429].includes(response.status)) clearSession();
  return "";
}

/** Returns whether a user is signed in, or may be once `restoreSession` completes. */
export function mayBeSignedIn(): boolean {
  return deviceStorage.getItem(SIGNED_IN_KEY) !== null;
}

/** Restores the session from the cookie, if there is one. All callers share one attempt. */
export function restoreSession(): Promise<void> {
  restoring ??= restoreOnce();
  return restoring;
}

async function restoreOnce(): Promise<void> {
  // Some in-app browsers have cookies but no storage, so only the server knows of the session.
  if (!deviceStorage.isAvailable) deviceStorage.setItem(SIGNED_IN_KEY, "yes");
  if (mayBeSignedIn() && deviceStorage.getItem(PENDING_SIGN_OUT_KEY)) clearAllUserData();
  if (!mayBeSignedIn()) return void finishSignOut();
  await withTimeout(refreshAccessToken().catch(() => ""));
  if (mayBeSignedIn()) current.value ??= getUserItem<Session>(LAST_SESSION_KEY);
}

/**
 * Signs a user in.
 * @throws {ApiError} 401 for wrong credentials, or 403 if a Keycloak required action is pending.
 */
export async function signIn(credentials: Credentials): Promise<void> {
  await finishSignOut();
  setSession(await body(api.POST("/session", { body: credentials })), true);
}

/**
 * Signs in the user who has returned from Keycloak's page.
 * @throws {ApiError} 401 if the code is invalid, or if this browser did not start the sign-in.
 */
export async function completeAuthorization(code: string): Promise<void> {
  await finishSignOut();
  const newSession = await body(api.PUT("/session/authorization", { body: { code } }));
  setSession(newSession, true);
  shareStepUpToken(newSession.stepUpToken ?? "");
}

/**
 * Creates an account and signs the user in.
 * @throws {ApiError} 400 with the name of the invalid field.
 */
export async function register(registration: Registration): Promise<void> {
  await finishSignOut();
  setSession(await body(api.POST("/session/registration", { body: registration })), true);
}

/** Signs out in all tabs. If offline, the server session is ended after reconnecting. */
export async function signOut(): Promise<void> {
  deviceStorage.setItem(PENDING_SIGN_OUT_KEY, "yes");
  await withTimeout(finishSignOut());
  clearAllUserData();
  tabs.postMessage("left");
}

/** Waits for a request, but resolves after `TIMEOUT_MS` if the connection stalls. */
function withTimeout(request: Promise<unknown>): Promise<unknown> {
  return Promise.race([request, new Promise((resolve) => setTimeout(resolve, TIMEOUT_MS))]);
}

/** Sends a pending sign-out to the server, which ends the session and deletes the cookie. */
function finishSignOut(): Promise<unknown> {
  return enqueue("session", async () => {
    if (!deviceStorage.getItem(PENDING_SIGN_OUT_KEY)) return;
    const result = await api.DELETE("/session").catch(() => undefined);
    if (result?.response.ok) deviceStorage.removeItem(PENDING_SIGN_OUT_KEY);
  });
}

/** Clears the session and all unsaved input, so that the device's next user sees none of it. */
function clearAllUserData(): void {
  clearSession();
  tabStorage.clear();
  for (const listener of deliberateSignOutListeners) listener();
}

/** Updates the account or profile in the local session, without a request. */
export function updateSession(changes: Partial<Pick<Session, "account" | "profile">>): void {
  if (current.value) current.value = { ...current.value, ...changes };
}

function setSession({ stepUpToken, ...newSession }: Session, isNew = false): string {
  // A different user signed in from another tab. Reload to drop the previous user's data.
  if (current.value && current.value.id !== newSession.id) location.reload();
  if (getUserItem<Session>(LAST_SESSION_KEY)?.id !== newSession.id) clearUserItems();
  expiresAt = Date.now() + newSession.expiresIn * 1_000;
  current.value = newSession;
  setUserItem(LAST_SESSION_KEY, { ...newSession, accessToken: "", expiresIn: 0 } satisfies Session);
  deviceStorage.setItem(SIGNED_IN_KEY, "yes");
  if (isNew) {
    setStepUpToken(stepUpToken ?? "");
    nextGeneration();
    deviceStorage.removeItem(PENDING_SIGN_OUT_KEY);
    tabs.postMessage("entered");
  }
  return newSession.accessToken;
}

function nextGeneration(): void {
  generation += 1;
  pendingRefresh = undefined;
}

function clearSession(): void {
  nextGeneration();
  deviceStorage.removeItem(SIGNED_IN_KEY);
  clearUserItems();
  setStepUpToken("");
  openChallenge.value?.end(false);
  if (!current.value) return;
  current.value = null;
  for (const listener of signOutListeners) listener();
}

window.addEventListener("online", () => void finishSignOut());
// Do not check `mayBeSignedIn` here: a tab's message can arrive before its localStorage write.
tabs.onmessage = ({ data }) => {
  if (data === "left") return clearAllUserData();
  nextGeneration();
  void refreshAccessToken().catch(() => "");
};
