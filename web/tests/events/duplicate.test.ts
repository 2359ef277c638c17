import { beforeEach, expect, it, vi } from "vitest";

const { showToast, write } = vi.hoisted(() => ({ showToast: vi.fn(), write: vi.fn() }));
vi.mock("@/kit/toasts", () => ({ showToast }));
vi.mock("@/users/session", () => ({ userId: { value: "me" }, onSignOut() {} }));
vi.mock("@/kit/language", () => ({ t: String }));
vi.mock("@/kit/pictures", () => ({}));
vi.mock("@/kit/userStorage");
vi.mock("vue-router", () => ({ useRouter() {} }));
vi.mock("@/events/queries", () => ({ fetchEvent: async () => ({ title: "Luna" }) }));
vi.mock("@/api/client", () => ({
  body: (response: unknown) => response,
  events: { POST: async () => ({ eventId: "copy" }) },
  ticketing: { PUT: write },
}));
vi.mock("@pinia/colada", () => ({
  useMutation: ({ mutation }: { mutation: unknown }) => ({ mutateAsync: mutation }),
  useQueryCache() {},
}));

import { ApiError } from "@/api/errors";
import { useDuplicate } from "@/events/editor/actions/duplicate";

const copy = (extras?: object) => useDuplicate().mutateAsync({ eventId: "original", extras });

beforeEach(() => {
  write.mockReset();
  showToast.mockReset();
});

it("asks the server to copy the setup with the chosen extras", async () => {
  await copy({ includesPromoters: true });
  expect(write).toHaveBeenCalledExactlyOnceWith("/events/{event_id}/sale-setup", {
    params: { path: { event_id: "copy" } },
    body: {
      sourceEventId: "original",
      includesPromoCodes: false,
      includesPromoters: true,
      includesDoorSettings: false,
    },
  });
});

it.each([
  ["repeats a request whose response was lost", 0, 2, 0],
  ["opens the draft with a warning if the copy is rejected", 409, 1, 1],
])("%s", async (_, status, requests, warnings) => {
  write.mockRejectedValueOnce(new ApiError(status, "failed"));
  expect(await copy()).toBe("copy");
  expect([write.mock.calls.length, showToast.mock.calls.length]).toEqual([requests, warnings]);
});
