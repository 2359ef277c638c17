import { beforeEach, expect, it, vi } from "vitest";
import { forgetAllOwn, keepOwn, own } from "@/kit/ownStorage";

beforeEach(() => {
  // Like a browser's: what is kept are its own properties.
  const store: Record<string, string> = Object.create({
    getItem: (name: string) => store[name] ?? null,
    setItem: (name: string, value: string) => void (store[name] = value),
    removeItem: (name: string) => Reflect.deleteProperty(store, name),
  });
  vi.stubGlobal("localStorage", store);
});

it("forgets all that is somebody's own, and nothing else", () => {
  keepOwn("tickets", { at: "now" });
  keepOwn("purchase:me:night", 1);
  localStorage.setItem("reloaded", "1");
  expect(own("tickets")).toEqual({ at: "now" });
  forgetAllOwn();
  expect(Object.keys(localStorage)).toEqual(["reloaded"]);
  expect(own("tickets")).toBeNull();
});

it("keeps for the page what a full device has no room for, until signing out", () => {
  keepOwn("admission:ticket_1", "earlier");
  vi.spyOn(Object.getPrototypeOf(localStorage), "setItem").mockImplementation(() => {
    throw new DOMException("full", "QuotaExceededError");
  });
  keepOwn("admission:ticket_1", "later");
  expect(own("admission:ticket_1")).toBe("later");
  forgetAllOwn();
  expect(own("admission:ticket_1")).toBeNull();
});
