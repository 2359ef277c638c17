import { beforeEach, expect, it, vi } from "vitest";
import type { Event } from "@/events/queries";
import { acting, type Membership } from "@/teams/acting";
import { eventTasks } from "@/workspace/events/tasks";

vi.mock("@/events/queries", () => ({}));
vi.mock("@/users/session", () => ({ userId: { value: "club" } }));

function pages(status: string, { isCreator = true, isSuspended = false } = {}) {
  const event = { eventId: "e", status } as Event;
  const tasks = eventTasks(event, { isCreator, isSuspended, hasPayouts: true });
  return Object.values(tasks).flatMap((stage) => stage.map(({ label }) => label));
}

beforeEach(() => {
  acting.value = null;
});

it("offers a suspended organizer cancelling instead of editing and sharing", () => {
  expect(pages("PUBLISHED").slice(0, 2)).toEqual(["event.share", "edit"]);
  expect(pages("PUBLISHED", { isSuspended: true })[0]).toBe("editor.cancel");
  expect(pages("DRAFT", { isSuspended: true })).not.toContain("edit");
});

it("offers a co-host only the door of a past event", () => {
  expect(pages("COMPLETED", { isCreator: false })).toEqual(["door.title", "workspace.attendees"]);
});

it("offers a team member only the pages of their role", () => {
  acting.value = { permissions: ["read-events", "check-in"] } as Membership;
  expect(pages("PUBLISHED")).toEqual(["event.share", "ticketing.scanTickets"]);
});
