import { expect, test, vi } from "vitest";
import { usualDoor } from "@/ticketing/door/doorEvent";

const GET = vi.hoisted(() => vi.fn());
vi.mock("@/api/client", () => ({ events: { GET }, body: (answer: unknown) => answer }));
vi.mock("@/kit/ownStorage", () => ({ own: () => null }));
vi.mock("@/users/session", () => ({ userId: { value: "club" } }));

test.each([
  [[{ eventId: "after-hours" }], "after-hours"],
  [[], "evening"],
])("while %j goes on, a new device is at the door of %s", async (ongoing, expected) => {
  GET.mockImplementation((_, { params }: { params: { query: { when: string } } }) =>
    Promise.resolve({ items: params.query.when === "now" ? ongoing : [{ eventId: "evening" }] }),
  );
  expect(await usualDoor()).toBe(expected);
});
