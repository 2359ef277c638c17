import { expect, it, vi } from "vitest";

const { device, onSignOut } = vi.hoisted(() => ({ device: new Map(), onSignOut: vi.fn() }));
vi.mock("@/users/session", () => ({ userId: { value: "me" }, onSignOut }));
vi.mock("@/kit/userStorage", () => ({
  setUserItem: device.set.bind(device),
  getUserItem: device.get.bind(device),
}));
const tab = new Map();
vi.stubGlobal("sessionStorage", {
  getItem: tab.get.bind(tab),
  setItem: tab.set.bind(tab),
  removeItem: tab.delete.bind(tab),
});

import { saveBackup, loadBackup, type Backup } from "@/events/editor/saving/backup";

const expire = onSignOut.mock.lastCall?.[0];

it("restores a backup after session expiry, but not after another tab saved the event", () => {
  const backup = { edited: { title: "Luna" } } as Backup;
  saveBackup("night", backup);
  device.clear();
  expire();
  expect(loadBackup("night")).toEqual(backup);
  device.clear();
  expect(loadBackup("night")).toBeNull();
});
