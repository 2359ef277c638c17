import { beforeEach, expect, it, vi } from "vitest";
import { clearUserItems, setUserItem, getUserItem } from "@/kit/userStorage";

beforeEach(() => {
  // As in a real localStorage, the stored items are the object's own properties.
  const store: Record<string, string> = Object.create({
    getItem: (name: string) => store[name] ?? null,
    setItem: (name: string, value: string) => void (store[name] = value),
    removeItem: (name: string) => Reflect.deleteProperty(store, name),
  });
  vi.stubGlobal("localStorage", store);
});

it("clears the user's items and leaves other localStorage keys", () => {
  setUserItem("tickets", { at: "now" });
  setUserItem("purchase:me:night", 1);
  localStorage.setItem("reloaded", "1");
  expect(getUserItem("tickets")).toEqual({ at: "now" });
  clearUserItems();
  expect(Object.keys(localStorage)).toEqual(["reloaded"]);
  expect(getUserItem("tickets")).toBeNull();
});

it("falls back to memory until sign-out when localStorage is full", () => {
  setUserItem("admission:ticket_1", "earlier");
  vi.spyOn(Object.getPrototypeOf(localStorage), "setItem").mockImplementation(() => {
    throw new DOMException("full", "QuotaExceededError");
  });
  setUserItem("admission:ticket_1", "later");
  expect(getUserItem("admission:ticket_1")).toBe("later");
  clearUserItems();
  expect(getUserItem("admission:ticket_1")).toBeNull();
});
