import { expect, it, vi } from "vitest";
import { sendRequest } from "@/api/request";
import { fetchJson, networkLimitCount, suspendedRequestCount } from "@/api/client";
import { configureTestApi } from "./context";

const DRAFT_URL = "https://example.com/draft";
const userId = { value: "" };
configureTestApi({ userId });

it.each([
  ["", 404],
  ["ada", 503],
])("reports a 404 for user '%s' without a token as %i", async (user, status) => {
  userId.value = user;
  vi.stubGlobal("fetch", async () => new Response("", { status: 404 }));
  await expect(fetchJson(DRAFT_URL)).rejects.toMatchObject({ status });
});

it.each([
  [401, false],
  [503, true],
])(
  "reports a %i without a token as a transient 503 with isOutcomeUnknown=%s",
  async (status, isOutcomeUnknown) => {
    userId.value = "ada";
    vi.stubGlobal("fetch", async () => new Response("", { status }));
    await expect(fetchJson(DRAFT_URL)).rejects.toMatchObject({
      status: 503,
      isOutcomeUnknown,
      isTransient: true,
    });
  },
);

it.each([
  ["account-suspended", 1],
  ["forbidden", 0],
])("counts a 403 with code %s as %i suspended requests", async (code, count) => {
  userId.value = "";
  suspendedRequestCount.value = 0;
  vi.stubGlobal("fetch", async () => Response.json({ code }, { status: 403 }));
  await expect(fetchJson(DRAFT_URL)).rejects.toThrow(code);
  expect(suspendedRequestCount.value).toBe(count);
});

it.each([
  ["Too Many Requests", 1],
  ["max connections reached: 600", 1],
  ["too many mails; try again in 60 seconds", 0],
])("counts a 429 with the text '%s' as %i rejections by the gateway", async (text, count) => {
  networkLimitCount.value = 0;
  vi.stubGlobal("fetch", async () => new Response(text, { status: 429 }));
  await expect(fetchJson(DRAFT_URL)).rejects.toThrow(text);
  expect(networkLimitCount.value).toBe(count);
});

it("fails a timed-out request with status 0", async () => {
  vi.spyOn(AbortSignal, "timeout").mockReturnValueOnce(AbortSignal.abort());
  vi.stubGlobal("fetch", async ({ signal }: Request) => signal.throwIfAborted());
  await expect(sendRequest(new Request(DRAFT_URL))).rejects.toMatchObject({ status: 0 });
});
