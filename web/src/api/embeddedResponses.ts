/**
 * API responses that services/frontend embeds in the HTML, so the first render needs no request.
 *
 * The responses are fetched anonymously and may be slightly stale.
 */
import { createQuerySerializer } from "openapi-fetch";
import { apiContext } from "@/api/context";

const MAX_AGE_MS = 10_000;

let responses: Map<string | undefined, string> | undefined;

function readResponses(): Map<string | undefined, string> {
  const [navigation] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
  // Back and forward navigations reuse cached HTML, whose embedded responses are outdated.
  if (navigation?.type === "back_forward") return new Map();
  const elements = document.querySelectorAll<HTMLScriptElement>("script[data-path]");
  return new Map([...elements].map((script) => [script.dataset.path, script.text]));
}

/** Returns the embedded response for a GET request, at most once and only to anonymous visitors. */
export function takeEmbeddedResponse<T>(path: string, query?: object): T | undefined {
  return apiContext().mayBeSignedIn() ? undefined : takePlaceholder<T>(path, query);
}

/**
 * Returns the embedded response at most once, also to signed-in users.
 *
 * Use it as `placeholderData`, so that the server's content stays on screen until their own loads.
 */
export function takePlaceholder<T>(path: string, query?: object): T | undefined {
  const url = query ? `${path}?${createQuerySerializer()(query)}` : path;
  responses ??= readResponses();
  const text = responses.get(url);
  if (text === undefined || performance.now() > MAX_AGE_MS) return;
  responses.delete(url);
  return JSON.parse(text) as T;
}
