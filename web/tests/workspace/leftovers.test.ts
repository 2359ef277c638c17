import { expect, it, vi } from "vitest";
import { decideAll, isPreselected, type Leftover } from "@/workspace/team/leftovers";
import type { Member } from "@/workspace/team/queries";

const { post } = vi.hoisted(() => ({ post: vi.fn() }));
vi.mock("@/users/session", () => ({ userId: { value: "club" } }));
vi.mock("@/api/client", () => ({
  body: (response: unknown) => response,
  events: { POST: () => Promise.reject(new Error("unavailable")) },
  ticketing: { POST: post },
}));

it.each([
  [{ id: "band", givesAccess: true, addedBy: "ada" }, true],
  [{ id: "code", givesAccess: false, addedBy: "ada" }, false],
  [{ id: "band", givesAccess: true }, false],
  [{ id: "ada", givesAccess: true }, true],
])("removing ada preselects %j: %s", (item, expected) => {
  expect(isPreselected(item as Leftover, { userId: "ada" } as Member)).toBe(expected);
});

it("continues after a failed decision, and repeats one that has more records", async () => {
  post.mockResolvedValueOnce({ hasMore: true }).mockResolvedValueOnce({ hasMore: false });
  const items = [{ kind: "co-host" }, { kind: "promo-code" }] as Leftover[];
  expect(await decideAll(items, "revoke")).toBe(false);
  expect(post).toHaveBeenCalledTimes(2);
});
