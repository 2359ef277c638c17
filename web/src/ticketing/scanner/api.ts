/** The device routes. They take the device's token, and never a signed-in user's. */
import { ApiError, toApiError } from "@/api/errors";
import { sendRequest } from "@/api/request";
import type {
  Config,
  OnlineVerdict,
  RedemptionVerdict,
  ScanInput,
  SyncPage,
  Ticket,
  UploadResult,
} from "@/ticketing/scanner/protocol";

/** How long a guest waits for the server before the device decides. */
const VERDICT_TIMEOUT_MS = 800;
const LOOKUP_TIMEOUT_MS = 2_000;
const MAX_RETRY_AFTER_S = 60;

/** The `performance.now()` before which a route must not be called again, by route. */
const retryAt = new Map<string, number>();

export function requestPairing(code: string) {
  return post<{ token: string; config: Config }>("pairing", "", { code });
}

export function requestSyncPage(token: string, cursor: string | undefined, unsentScans: number) {
  return post<SyncPage>("sync", token, { cursor, unsentScans, deviceTime: Date.now() });
}

export function requestVerdict(token: string, scan: ScanInput) {
  const request = { ...scan, verdict: undefined, gateId: undefined };
  return post<OnlineVerdict>("scans", token, request, AbortSignal.timeout(VERDICT_TIMEOUT_MS));
}

export function uploadScans(token: string, scans: ScanInput[]) {
  const request = { scans, deviceTime: Date.now() };
  return post<{ results: UploadResult[] }>("scan-batches", token, request);
}

export function requestRedemption(token: string, scan: ScanInput) {
  const signal = AbortSignal.timeout(VERDICT_TIMEOUT_MS);
  type Response = { verdict: RedemptionVerdict; ticket?: Ticket };
  return post<Response>("redemptions", token, { ...scan, isUndone: false }, signal);
}

/** An undo has its own ID on the device, and the ID of its redemption on the server. */
export function uploadRedemptions(token: string, scans: ScanInput[]) {
  const redemptions = scans.map((scan) => ({ ...scan, id: scan.undoes ?? scan.id }));
  const request = { redemptions, deviceTime: Date.now() };
  return post<{ results: UploadResult[] }>("redemption-batches", token, request);
}

export function requestOrder(token: string, code: string) {
  const signal = AbortSignal.timeout(LOOKUP_TIMEOUT_MS);
  return post<{ tickets: Ticket[] }>("order-lookup", token, { code }, signal);
}

/** Replaces half of a surrogate pair, for which the server would reject a whole batch. */
export function wellFormed<Text extends string | null | undefined>(text: Text): Text {
  return text?.replace(/\p{Surrogate}/gu, "\uFFFD") as Text;
}

export async function post<T>(route: string, token: string, json: object, signal?: AbortSignal) {
  if (performance.now() < (retryAt.get(route) ?? 0)) throw new ApiError(429, "retry later");
  const request = new Request(new URL(`/api/ticketing/door/${route}`, location.origin), {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(json),
    signal,
  });
  const response = await sendRequest(request, token);
  if (response.ok) return (await response.json()) as T;
  const error = toApiError(response, await response.json().catch(() => ""));
  retryAt.set(route, performance.now() + Math.min(error.retryAfter, MAX_RETRY_AFTER_S) * 1_000);
  throw error;
}
