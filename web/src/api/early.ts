/**
 * Answers that came with the page: what it shows first is in its first frame.
 *
 * They are those that strangers get, and a little old; see `FIRST_SEARCHES` in services/frontend.
 */
import { createQuerySerializer } from "openapi-fetch";
import { mayBeSignedIn } from "@/users/session";

const LASTING_MS = 10_000;

const [load] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
const elements = document.querySelectorAll<HTMLScriptElement>("script[data-answer]");
const answers = new Map([...elements].map((one) => [one.dataset.answer, one.text]));
// On the way back, browsers show the page of back then.
if (load?.type === "back_forward") answers.clear();

/** Returns the answer to a GET, if it came with the page and a stranger asks; each is given once. */
export function earlyAnswer<T>(path: string, query?: object): T | undefined {
  const address = query ? `${path}?${createQuerySerializer()(query)}` : path;
  const text = answers.get(address);
  if (text === undefined || mayBeSignedIn() || performance.now() > LASTING_MS) return;
  answers.delete(address);
  return JSON.parse(text) as T;
}
