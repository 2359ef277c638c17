import { describe, expect, it, vi } from "vitest";

const fetchEvent = vi.hoisted(() => vi.fn());
const getCopy = vi.hoisted(() => vi.fn());
vi.mock("@/api/client", () => ({ body: (result: unknown) => result, ticketing: { GET: getCopy } }));
vi.mock("@/users/session", () => ({ userId: { value: "ada" } }));
vi.mock("@/events/queries", () => ({ fetchEvent }));
vi.mock("@/ticketing/queries", () => ({}));

import { ApiError } from "@/api/errors";
import { fetchOngoingIds } from "@/ticketing/tickets/ongoing";

describe("fetchOngoingIds", () => {
  it("skips a deleted event", async () => {
    fetchEvent.mockResolvedValueOnce({ eventId: "tonight", ongoing: true });
    fetchEvent.mockRejectedValueOnce(new ApiError(404, "gone", "", "not-found"));
    getCopy.mockRejectedValueOnce(new ApiError(404, "gone"));
    expect(await fetchOngoingIds(["tonight", "deleted"])).toEqual(["tonight"]);
  });

  it.each([
    [2, ["hidden"]],
    [30, []],
  ])("for a hidden event that started %i hours ago, returns %j", async (hours, expected) => {
    const date = new Date(Date.now() - hours * 3_600_000).toISOString();
    fetchEvent.mockRejectedValueOnce(new ApiError(404, "gone"));
    getCopy.mockResolvedValueOnce({ status: "COMPLETED", date });
    expect(await fetchOngoingIds(["hidden"])).toEqual(expected);
  });

  it("fails instead of returning no events when the API is unavailable", async () => {
    fetchEvent.mockRejectedValueOnce(new ApiError(503, "away", "", "unavailable"));
    await expect(fetchOngoingIds(["tonight"])).rejects.toThrow();
  });
});
