/** Tests which keyboard shortcuts each role has and when they apply. */
import { expect, test, vi } from "vitest";

vi.stubGlobal("localStorage", { getItem: () => null });
const { isGlobalKeyPress, shortcutsOf } = await import("@/site/shortcuts");

test("each role has shortcuts only for the pages it can access", () => {
  const keys = (role?: string) => shortcutsOf(role).map(({ key }) => key);
  expect(keys()).toEqual(["?", "/"]);
  expect(keys("member")).toEqual(["?", "/", "t", "c", "n"]);
  expect(keys("organization")).toEqual(["?", "/", "e", "c", "n"]);
});

test("keys typed in a field, pressed with Ctrl or already handled are not shortcuts", () => {
  const press = (isInField: boolean, overrides = {}) =>
    isGlobalKeyPress({
      target: { closest: () => isInField || null },
      ...overrides,
    } as unknown as KeyboardEvent);
  expect(press(false)).toBe(true);
  expect(press(true)).toBe(false);
  expect(press(false, { ctrlKey: true })).toBe(false);
  expect(press(false, { defaultPrevented: true })).toBe(false);
});
