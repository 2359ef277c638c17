import { expect, it } from "vitest";
import {
  availableMeasures,
  decisionBody,
  DELETED_USER_ID,
  type DecisionForm,
} from "@/admin/cases/decision";

const FORM: DecisionForm = {
  measures: [{ type: "suspend", scope: "owner" }],
  days: 7,
  ground: "fraud",
  basis: "terms",
  reference: "Section 4",
  facts: "The venue has no such booking.",
};

it("offers sales measures only for events and organizations", () => {
  expect(availableMeasures("review", { id: "anna", role: "member" })).toEqual([
    { scope: "target", types: ["hide"] },
    { scope: "owner", types: ["suspend", "hide"] },
  ]);
  for (const { types } of availableMeasures("event", { id: "club", role: "organization" }))
    expect(types).toContain("stop-sales");
});

it("offers to hold the payouts of a deleted account", () => {
  expect(availableMeasures("profile", { id: "club" })).toEqual([
    { scope: "owner", types: expect.arrayContaining(["hold-payouts"]) },
  ]);
});

it("offers no measures against the ID that all deleted accounts share", () => {
  expect(availableMeasures("event", { id: DELETED_USER_ID })).toEqual([
    { scope: "target", types: ["hide", "stop-sales", "hold-payouts"] },
  ]);
});

it("converts the duration to an end time", () => {
  const now = Date.parse("2027-03-25T12:00:00Z");
  expect(decisionBody(FORM, now)).toEqual({
    ...FORM,
    days: undefined,
    endsAt: "2027-04-01T12:00:00.000Z",
  });
  expect(decisionBody({ ...FORM, days: 0 })).toHaveProperty("endsAt", undefined);
});

it("omits the hidden fields after all measures are unchecked", () => {
  expect(decisionBody({ ...FORM, measures: [] })).toEqual({ measures: [], facts: FORM.facts });
});
