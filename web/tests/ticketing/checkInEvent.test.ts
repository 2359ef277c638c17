import { expect, test, vi } from "vitest";
import { defaultCheckInEvent } from "@/ticketing/check-in/checkInEvent";

const GET = vi.hoisted(() => vi.fn());
vi.mock("@/api/client", () => ({ events: { GET }, body: (response: unknown) => response }));
vi.mock("@/kit/userStorage", () => ({ getUserItem: () => null }));
vi.mock("@/users/session", () => ({ userId: { value: "club" } }));

test.each([
  [[{ eventId: "after-hours" }], "after-hours"],
  [[], "evening"],
])("with ongoing events %j, check-in defaults to the event %s", async (ongoing, expected) => {
  GET.mockImplementation((_, { params }: { params: { query: { when: string } } }) =>
    Promise.resolve({ items: params.query.when === "now" ? ongoing : [{ eventId: "evening" }] }),
  );
  expect(await defaultCheckInEvent()).toBe(expected);
});
