import { expect, it, vi } from "vitest";
import { ApiError } from "@/api/errors";
import { getUserItem, setUserItem } from "@/kit/userStorage";
import { ticketsKey } from "@/ticketing/queries";
import { eventCopyKey } from "@/ticketing/tickets/bookedEvent";
import { cacheTickets, dropCachedCode } from "@/ticketing/tickets/offlineCache";

const RESPONSES: Record<string, object> = {
  "/users/{user_id}/events": { items: ["hidden"] },
  "/users/{user_id}/events/{event_id}": { title: "Opening", status: "PUBLISHED" },
  "/users/{user_id}/tickets": { items: [{ code: "signed" }] },
};

vi.mock("@/users/session", () => ({ userId: { value: "ada" } }));
vi.mock("@/kit/userStorage");
vi.mock("@/api/embeddedResponses", () => ({}));
vi.mock("@/api/client", () => ({
  body: (result: unknown) => result,
  events: { GET: () => Promise.reject(new ApiError(404, "not found")) },
  ticketing: { GET: async (path: string) => RESPONSES[path] },
}));

it("caches the tickets of a hidden event without caching its page", async () => {
  await cacheTickets();
  expect(vi.mocked(setUserItem).mock.lastCall?.[1]).toMatchObject({
    entries: [
      expect.anything(),
      [eventCopyKey("hidden"), { title: "Opening", isHidden: true }],
      [ticketsKey("hidden"), [{ code: "signed" }]],
    ],
  });
});

it("drops the code of one ticket and retains the others", () => {
  const cacheWith = (ticket: object) => ({
    entries: [
      [["ongoing"], ["event"]],
      [eventCopyKey("deleted"), null],
      [ticketsKey("event"), [ticket, { id: "kept", code: "valid" }]],
    ],
  });
  vi.mocked(getUserItem).mockReturnValueOnce(cacheWith({ id: "given", code: "invalid" }));
  dropCachedCode("given");
  expect(vi.mocked(setUserItem).mock.lastCall?.[1]).toEqual(cacheWith({ id: "given" }));
});
