import { expect, test, vi } from "vitest";
import { deferStyles } from "@/workspace/campaigns/preview";
import { toInput, type Campaign, type Setup } from "@/workspace/campaigns/queries";

vi.mock("@/users/session", () => ({ userId: { value: "ada" } }));

test("the preview has no inline styles, and leaves the organizer's text alone", () => {
  const html = '<style>p{}\n</style><p style="margin:0">Dress style="black"</p>';
  expect(deferStyles(html)).toBe('<p data-style="margin:0">Dress style="black"</p>');
});

test("editing or copying a campaign drops the events that are no longer available", () => {
  const campaign = { eventIds: ["cancelled", "friday"] } as Campaign;
  const setup = { events: [{ id: "friday" }, { id: "saturday" }] } as Setup;
  expect(toInput(campaign, setup).eventIds).toEqual(["friday"]);
});
