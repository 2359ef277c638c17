import { describe, expect, it, vi } from "vitest";

const eventOf = vi.hoisted(() => vi.fn());
vi.mock("@/events/queries", () => ({ eventOf }));
vi.mock("@/ticketing/queries", () => ({}));

import { Failure } from "@/api/failure";
import { ongoingOf } from "@/ticketing/tickets/ongoing";

describe("the nights that go on", () => {
  it("are found beside one that was deleted", async () => {
    eventOf.mockResolvedValueOnce({ eventId: "tonight", ongoing: true });
    eventOf.mockRejectedValueOnce(new Failure(404, "gone", "", "not-found"));
    expect(await ongoingOf(["tonight", "deleted"])).toEqual(["tonight"]);
  });

  it("are not taken for none while nobody can tell", async () => {
    eventOf.mockRejectedValueOnce(new Failure(503, "away", "", "unavailable"));
    await expect(ongoingOf(["tonight"])).rejects.toThrow();
  });
});
