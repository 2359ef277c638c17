import { describe, expect, it, vi } from "vitest";

// Stub the browser's languages before importing the module that reads them.
vi.stubGlobal("navigator", { languages: ["en-GB"] });
const { formatRating, ratingShares } = await import("@/interactions/ratings");

describe("rating shares", () => {
  it("are fractions of all reviews, highest rating first", () => {
    const shares = ratingShares({ 1: 1, 2: 0, 3: 0, 4: 0, 5: 3 });
    expect(shares.map((entry) => entry.rating)).toEqual([5, 4, 3, 2, 1]);
    expect(shares.map((entry) => entry.share)).toEqual([0.75, 0, 0, 0, 0.25]);
  });

  it("are zero if there are no reviews", () => {
    expect(ratingShares({}).every(({ count, share }) => count === 0 && share === 0)).toBe(true);
  });
});

it.each([
  [4, "4.0"],
  [4.25, "4.3"],
  [0, "0.0"],
])("formats an average rating of %d as %s", (average, text) => {
  expect(formatRating(average)).toBe(text);
});
