import { beforeEach, expect, it, vi } from "vitest";
import { deviceName } from "@/users/security/deviceName";
import { openChallenge, sendWithStepUp, setStepUpToken } from "@/users/stepUp";

const post = () => new Request("http://app.test/api/x", { method: "POST", body: "details" });

/** A service that accepts only the token "valid". */
const service = vi.fn(async (request: Request) =>
  request.headers.get("X-Step-Up-Token") === "valid"
    ? new Response(await request.text())
    : Response.json({ code: "step-up-required" }, { status: 403 }),
);

beforeEach(() => {
  const store = new Map<string, string>();
  vi.stubGlobal("sessionStorage", {
    getItem: (name: string) => store.get(name) ?? null,
    setItem: store.set.bind(store),
    removeItem: store.delete.bind(store),
  });
  service.mockClear();
});

it("uses the token of a recent sign-in without a prompt, and only when it is needed", async () => {
  setStepUpToken("valid");
  expect(await (await sendWithStepUp(post(), service)).text()).toBe("details");
  expect(service).toHaveBeenCalledTimes(2);
});

it("prompts once for concurrent requests whose token is rejected, and repeats them", async () => {
  setStepUpToken("expired", true);
  const responses = Promise.all([post(), post()].map((sent) => sendWithStepUp(sent, service)));
  await vi.waitFor(() => expect(openChallenge.value?.type).toBe("step-up"));
  setStepUpToken("valid", true);
  openChallenge.value?.end(true);
  expect((await responses).map(({ status }) => status)).toEqual([200, 200]);
});

it("returns the rejection if the user cancels", async () => {
  const response = sendWithStepUp(post(), service);
  await vi.waitFor(() => expect(openChallenge.value).toBeDefined());
  openChallenge.value?.end(false);
  expect((await response).status).toBe(403);
  expect(service).toHaveBeenCalledTimes(1);
});

it.each([
  ["Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) Safari/604.1", "Safari · iPhone"],
  ["Mozilla/5.0 (Linux; Android 15) Chrome/140.0 Mobile Safari/537.36", "Chrome · Android"],
  ["Mozilla/5.0 (Windows NT 10.0) Chrome/140.0 Safari/537.36 Edg/140.0", "Edge · Windows"],
  ["curl/8.0", ""],
])("names the device of %s", (userAgent, name) => {
  expect(deviceName(userAgent)).toBe(name);
});
