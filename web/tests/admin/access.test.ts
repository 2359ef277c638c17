import { beforeEach, expect, it, vi } from "vitest";
import { checkAdminAccess } from "@/admin/access";
import { pages } from "@/routes";

const user = vi.hoisted(() => ({
  session: { value: { accessToken: "" } },
  isAdministrator: { value: true },
  isStaff: { value: true },
  hasSecondFactor: { value: true },
}));
vi.mock("@/users/session", () => user);

const open = (name: string) => checkAdminAccess({ name, params: { language: "it" } });

beforeEach(() => {
  user.session.value.accessToken = "token";
  user.isAdministrator.value = true;
  user.isStaff.value = true;
  user.hasSecondFactor.value = true;
});

it("guards every admin page", () => {
  const adminPages = pages.filter(({ path }) => path.startsWith("admin"));
  expect(new Set(adminPages.map(({ meta }) => meta?.for))).toEqual(new Set(["administrator"]));
});

it("admits an administrator with a second factor", () => {
  expect(open("adminPayouts")).toBe(true);
  expect(open("adminSecondFactor")).toMatchObject({ name: "adminCases" });
});

it("denies a user who has a second factor but not the role", () => {
  user.isAdministrator.value = false;
  user.isStaff.value = false;
  expect(open("adminCases")).toMatchObject({ name: "forbidden", params: { language: "it" } });
});

it("admits a support agent only to users and orders", () => {
  user.isAdministrator.value = false;
  const names = pages.filter(({ path }) => path.startsWith("admin")).map(({ name }) => name);
  expect(names.filter((name) => open(String(name)) === true)).toEqual([
    "adminSearch",
    "adminAccess",
    "adminOrder",
  ]);
  expect(open("adminCases")).toMatchObject({ name: "adminSearch" });
});

it("redirects to the instructions if the second factor is missing", () => {
  user.hasSecondFactor.value = false;
  expect(open("adminCases")).toMatchObject({ name: "adminSecondFactor" });
  expect(open("adminSecondFactor")).toBe(true);
});

it("does not redirect while the token is unavailable", () => {
  user.session.value.accessToken = "";
  user.isAdministrator.value = false;
  expect(open("adminHealth")).toBe(true);
});
