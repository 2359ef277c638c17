/** Step-up authentication: sensitive requests need a recently entered password (ADR 92). */
import { shallowRef } from "vue";
import { readApiError } from "@/api/errors";
import { tabStorage } from "@/kit/storage";
import { openTabChannel } from "@/kit/tabs";

/** What the user must provide: the credentials again, or a sign-in with a second factor. */
export type Challenge = "step-up" | "second-factor";

interface StoredToken {
  token: string;
  expiresAt: number;
  /** A token from a sign-in is not sent until it is needed, because checking it costs time. */
  isNeeded: boolean;
}

const HEADER = "X-Step-Up-Token";
const STORAGE_KEY = "step-up";
// The services accept a token for ten minutes. The margin covers a request in flight.
const LIFETIME_MS = 9 * 60_000;

/** The challenge that `StepUpDialog` shows, with the function that ends it. */
export const openChallenge = shallowRef<{ type: Challenge; end: (isMet: boolean) => void }>();
/** Whether a sign-in on Keycloak's page gave no token, because step-up needs an emailed code. */
export const needsPasswordForm = shallowRef(false);
const tabs = openTabChannel("step-up");
let outcome: Promise<boolean> | undefined;

function storedToken(): StoredToken | undefined {
  const stored = tabStorage.getJson<StoredToken>(STORAGE_KEY);
  return stored && stored.expiresAt > Date.now() ? stored : undefined;
}

/** Stores a step-up token for this tab. An empty token deletes the stored one. */
export function setStepUpToken(token: string, isNeeded = false): void {
  if (!token) return tabStorage.removeItem(STORAGE_KEY);
  const stored: StoredToken = { token, expiresAt: Date.now() + LIFETIME_MS, isNeeded };
  tabStorage.setItem(STORAGE_KEY, JSON.stringify(stored));
}

/** Returns the token to send with requests, or an empty string. */
export function stepUpToken(): string {
  const stored = storedToken();
  return stored?.isNeeded ? stored.token : "";
}

/** Obtains a step-up token for the next requests. Resolves to false if the user cancels. */
export async function confirmIdentity(): Promise<boolean> {
  const stored = storedToken();
  if (!stored) return challenge("step-up");
  tabStorage.setItem(STORAGE_KEY, JSON.stringify({ ...stored, isNeeded: true }));
  return true;
}

/** Opens the dialog. Concurrent requests share it. Resolves to false if the user cancels. */
export function challenge(type: Challenge): Promise<boolean> {
  outcome ??= new Promise((resolve) => {
    openChallenge.value = {
      type,
      end(isMet) {
        openChallenge.value = outcome = undefined;
        resolve(isMet);
      },
    };
  });
  return outcome;
}

/** Sends a request. If it needs step-up or a second factor, prompts the user and retries. */
export async function sendWithStepUp(
  request: Request,
  send: (request: Request) => Promise<Response>,
): Promise<Response> {
  const retryRequest = request.clone();
  const sentToken = stepUpToken();
  const response = await send(withToken(request, sentToken));
  if (response.status !== 403) return response;
  const { code, field } = await readApiError(response);
  // Routes of the old contract have no error codes, but their message names the header.
  if (code === "step-up-required" || field === HEADER) {
    // The service has rejected the token, unless a concurrent request has just replaced it.
    if (sentToken && sentToken === stepUpToken()) setStepUpToken("");
    if (!(await confirmIdentity())) return response;
  } else if (code === "second-factor-required" && request.method !== "GET") {
    if (!(await challenge("second-factor")) || !(await confirmIdentity())) return response;
  } else return response;
  return send(withToken(retryRequest, stepUpToken()));
}

function withToken(request: Request, token: string): Request {
  if (token) request.headers.set(HEADER, token);
  return request;
}

/** Passes a token to the tab that opened this window, and whose dialog is waiting for it. */
export function shareStepUpToken(token: string): void {
  tabs.postMessage(token);
}

tabs.onmessage = ({ data }: MessageEvent<string>) => {
  if (openChallenge.value?.type !== "step-up") return;
  needsPasswordForm.value = !data;
  if (!data) return;
  setStepUpToken(data, true);
  openChallenge.value.end(true);
};
