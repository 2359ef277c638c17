import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { acting, type Membership } from "@/teams/acting";
import { isTeamPath, onTeamRejection, sendForTeam } from "@/teams/requests";

vi.mock("@/users/session", () => ({ userId: { value: "ada" } }));

const OWN_EVENT = "0b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10";
const OTHER_EVENT = "1b9f6d1e-7a34-4f4c-8c5d-2f6e1a7b9d10";
const MEMBER = { organizationId: "club", eventIds: [OWN_EVENT] } as Membership;

const request = (path: string) => new Request(`https://example.com/api/${path}`);

it.each(["chat", "events", "interactions", "notifications", "ticketing", "users"])(
  "the team paths of %s match its OpenAPI document",
  (service) => {
    const file = join(import.meta.dirname, `../../../docs/api/${service}.openapi.json`);
    const paths: Record<string, object> = JSON.parse(readFileSync(file, "utf8")).paths;
    const mismatches = Object.entries(paths).filter(([path, operations]) => {
      const isOpen = JSON.stringify(operations).includes('"x-team-permissions"');
      return isOpen !== isTeamPath(`/api/${service}${path.replace(/\{\w+\}/g, "club")}`, "club");
    });
    expect(mismatches.map(([path]) => path)).toEqual([]);
  },
);

it.each([
  [MEMBER, `events/${OWN_EVENT}`, "club"],
  [MEMBER, "users/club", "club"],
  [MEMBER, `events/${OTHER_EVENT}`, null],
  [MEMBER, "users/ada", null],
  [MEMBER, "ticketing/users/ada/tickets", null],
  [null, "ticketing/orders/1", null],
])("acting as %j, %s has the organization header %s", async (membership, path, expected) => {
  acting.value = membership;
  const sent = request(path);
  await sendForTeam(sent, async () => new Response());
  expect(sent.headers.get("X-Organization-Id")).toBe(expected);
});

it("reports the code of a 403 and leaves the response readable", async () => {
  const listener = vi.fn();
  onTeamRejection(listener);
  acting.value = MEMBER;
  const problem = { code: "not-a-member" };
  const send = async () => Response.json(problem, { status: 403 });
  expect(await (await sendForTeam(request("events/venues"), send)).json()).toEqual(problem);
  expect(listener).toHaveBeenCalledWith("not-a-member", "club");
});
