/** The workspace pages of one event, by the stage in which the organizer needs them. */
import type { Event } from "@/events/queries";
import type { Key } from "@/kit/language";
import { mayOpen } from "@/teams/access";
import { checkInRoute } from "@/workspace/events/ownEvents";
import type { Stage } from "@/workspace/sections";

interface Task {
  label: Key;
  to: { name: string };
}

export function currentStage({ status, ongoing }: Event): Stage {
  if (ongoing) return "during";
  return status === "DRAFT" || status === "PUBLISHED" ? "before" : "after";
}

/** Returns the link to an event's editor. A suspended organizer can only cancel there. */
export function editTask({ eventId, status }: Event, isSuspended: boolean): Task | undefined {
  const to = { name: "editEvent", params: { id: eventId } };
  if (!mayOpen(to.name, eventId)) return undefined;
  if (status === "PUBLISHED") return { label: isSuspended ? "editor.cancel" : "edit", to };
  return status === "DRAFT" && !isSuspended ? { label: "edit", to } : undefined;
}

/** Returns the tasks that apply to an event and that the user's role allows. */
export function eventTasks(
  event: Event,
  {
    isCreator,
    isSuspended,
    hasPayouts,
  }: Record<"isCreator" | "isSuspended" | "hasPayouts", boolean>,
): Record<Stage, Task[]> {
  const params = { id: event.eventId };
  const query = { event: event.eventId };
  const isOpen = event.status === "PUBLISHED" || Boolean(event.ongoing);
  const isDraft = event.status === "DRAFT";
  const task = <T extends Task["to"]>(label: Key, to: T, applies = true): Task[] =>
    applies && mayOpen(to.name, event.eventId) ? [{ label, to }] : [];
  const edit = editTask(event, isSuspended);
  return {
    before: [
      ...task("event.share", { name: "shareEvent", params }, isOpen && !isSuspended),
      ...(edit ? [edit] : []),
      ...task("selling.title", { name: "organizerSelling", query }, isCreator),
      ...task("workspace.orders", { name: "organizerOrders", query }, isCreator),
      ...task("workspace.messages", { name: "organizerMessages", query }, isCreator),
    ],
    during: [
      ...task("ticketing.scanTickets", checkInRoute(event), isOpen),
      ...task("door.title", { name: "organizerDoor", query }),
      ...task("workspace.attendees", { name: "organizerAttendees", query }),
    ],
    after: [
      ...task("nightReport.title", { name: "nightReport", params }, isCreator && !isDraft),
      ...task("statement.title", { name: "statement", params }, isCreator && hasPayouts),
    ],
  };
}
