import { describe, expect, it, vi } from "vitest";

const fetchEvent = vi.hoisted(() => vi.fn());
vi.mock("@/events/queries", () => ({ fetchEvent }));
vi.mock("@/ticketing/queries", () => ({}));

import { ApiError } from "@/api/errors";
import { fetchOngoingIds } from "@/ticketing/tickets/ongoing";

describe("fetchOngoingIds", () => {
  it("skips a deleted event", async () => {
    fetchEvent.mockResolvedValueOnce({ eventId: "tonight", ongoing: true });
    fetchEvent.mockRejectedValueOnce(new ApiError(404, "gone", "", "not-found"));
    expect(await fetchOngoingIds(["tonight", "deleted"])).toEqual(["tonight"]);
  });

  it("fails instead of returning no events when the API is unavailable", async () => {
    fetchEvent.mockRejectedValueOnce(new ApiError(503, "away", "", "unavailable"));
    await expect(fetchOngoingIds(["tonight"])).rejects.toThrow();
  });
});
