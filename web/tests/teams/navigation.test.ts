import { beforeEach, expect, it, vi } from "vitest";
import { createMemoryHistory, createRouter, type Router } from "vue-router";
import { pages } from "@/routes";
import { PAGE_ACCESS } from "@/teams/access";
import { acting, organizerId, type Membership } from "@/teams/acting";
import { selectedTeam, selectTeam } from "@/teams/memberships";
import { checkOrganizerAccess, followTeamAccess, removedFrom } from "@/teams/navigation";
import { sendForTeam } from "@/teams/requests";

const { GET, isOrganization } = vi.hoisted(() => ({
  GET: vi.fn(),
  isOrganization: { value: false },
}));
vi.mock("@/api/client", () => ({ users: { GET }, body: (response: unknown) => response }));
vi.mock("@/users/session", async () => ({
  userId: (await import("vue")).ref("ada"),
  isOrganization,
  hasSecondFactor: { value: false },
}));
vi.mock("@/kit/language", () => ({ t: String }));
vi.mock("@/kit/toasts", () => ({ showToast: vi.fn() }));
vi.mock("@/kit/userStorage", () => ({
  getUserItem: () => null,
  setUserItem: vi.fn(),
  removeUserItem: vi.fn(),
}));

const member = (permissions: string[], eventIds: string[] | null = null) =>
  ({ organizationId: "club", name: "Club", permissions, eventIds }) as Membership;
const MANAGER = member(["read-events", "edit-events", "read-sales"]);
const LIMITED = member(MANAGER.permissions, ["mine"]);
const SCANNER = member(["read-events", "check-in"]);

let router: Router;
const page = () => router.currentRoute.value.name;
const setMemberships = (...memberships: Membership[]) => GET.mockResolvedValue({ memberships });

async function reject(code: string): Promise<void> {
  const request = new Request("https://example.com/api/events/venues");
  await sendForTeam(request, async () => Response.json({ code }, { status: 403 }));
}

beforeEach(() => {
  const children = pages.map(({ path, name, meta }) => ({ path, name, meta, component: {} }));
  router = createRouter({
    history: createMemoryHistory(),
    routes: [{ path: "/:language", children }],
  });
  router.beforeEach((to) => to.meta.for !== "organization" || checkOrganizerAccess(to));
  followTeamAccess(router);
  isOrganization.value = false;
  acting.value = null;
  selectTeam(null);
  GET.mockReset();
});

it("every organizer page has an access rule", () => {
  const names = pages.filter(({ meta }) => meta?.for === "organization").map(({ name }) => name);
  expect(Object.keys(PAGE_ACCESS).sort()).toEqual(names.sort());
});

it.each([
  ["organizer", "dashboard", [MANAGER]],
  ["organizer/payouts", "organizerEvents", [MANAGER]],
  ["organizer", "organizerEvents", [LIMITED]],
  ["events/new", "organizerEvents", [LIMITED]],
  ["events/mine/edit", "editEvent", [LIMITED]],
  ["events/other/edit", "organizerEvents", [LIMITED]],
  ["verify/next", "verify", [SCANNER]],
  ["organizer", "teams", [member([])]],
  ["organizer", "teams", [MANAGER, { ...SCANNER, organizationId: "bar" }]],
  ["organizer", "forbidden", []],
])("%s leads to %s (case %#)", async (path, expected, memberships) => {
  setMemberships(...memberships);
  await router.push(`/en/${path}`);
  expect(page()).toBe(expected);
});

it("an organization opens its own workspace without a request", async () => {
  isOrganization.value = true;
  await router.push("/en/organizer/payouts");
  expect([page(), organizerId.value, GET.mock.calls]).toEqual(["organizerPayouts", "ada", []]);
});

it("a member acts for the team only on organizer pages", async () => {
  setMemberships(MANAGER);
  await router.push("/en/organizer");
  expect(organizerId.value).toBe("club");
  await router.push("/en/tickets");
  expect([organizerId.value, selectedTeam.value]).toEqual(["ada", MANAGER]);
});

it("the stored membership is used if memberships cannot be fetched", async () => {
  selectTeam(SCANNER);
  GET.mockRejectedValue(new Error("offline"));
  await router.push("/en/verify/next");
  expect([page(), organizerId.value]).toEqual(["verify", "club"]);
});

it("a removed member leaves the workspace and sees why", async () => {
  setMemberships(MANAGER);
  await router.push("/en/organizer");
  await reject("not-a-member");
  await vi.waitFor(() => expect(page()).toBe("teams"));
  expect([acting.value, selectedTeam.value, removedFrom.value]).toEqual([null, null, "Club"]);
});

it("a member with a new role leaves a page that the role does not allow", async () => {
  setMemberships(MANAGER);
  await router.push("/en/organizer");
  setMemberships(SCANNER);
  await reject("permission-denied");
  await vi.waitFor(() => expect(page()).toBe("organizerEvents"));
  expect(acting.value).toEqual(SCANNER);
});

it("a member without the required second factor is led to the list of teams", async () => {
  setMemberships(MANAGER);
  await router.push("/en/organizer/events");
  setMemberships({ ...MANAGER, requiresSecondFactor: true });
  await reject("second-factor-required");
  await vi.waitFor(() => expect(page()).toBe("teams"));
  await router.push("/en/organizer/events");
  expect(page()).toBe("teams");
});
