import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it, vi } from "vitest";
import { ApiError } from "@/api/errors";
import { setLanguage } from "@/kit/language";
import { accountName, reasonLabel } from "@/moderation/audit/entries";
import { moderationError } from "@/moderation/errors";
import { GROUNDS, moderationLabel } from "@/moderation/labels";
import { bannerKind } from "@/moderation/status";
import { checkoutErrorMessage } from "@/ticketing/buying/errors";
import { toFormErrors } from "@/users/formSubmit";

vi.mock("@/users/session", () => ({}));

beforeAll(async () => {
  vi.stubGlobal("document", { documentElement: {} });
  await setLanguage("en");
});

it("offers and translates every ground that the API accepts", () => {
  const file = join(import.meta.dirname, "../../../docs/api/users.openapi.json");
  const { schemas } = JSON.parse(readFileSync(file, "utf8")).components;
  expect(GROUNDS.toSorted()).toEqual(schemas.ReportInput.properties.ground.enum.toSorted());
  expect(GROUNDS.filter((ground) => moderationLabel("ground", ground) === ground)).toEqual([]);
});

it.each([
  ["account-suspended", 403, /suspended/],
  ["sales-stopped", 409, /paused/],
])("explains %s in forms and at checkout", (code, status, message) => {
  const error = new ApiError(status, "", "", code);
  expect(toFormErrors(error)[""]).toMatch(message);
  expect(checkoutErrorMessage(error)).toMatch(message);
});

it("has no moderation message for other errors", () => {
  expect(moderationError(new ApiError(403, "", "", "forbidden"))).toBe("");
  expect(moderationError(null)).toBe("");
});

it.each([
  [[], [], undefined],
  [[], ["dismissed"], undefined],
  [[], ["new", "dismissed"], "content"],
  [["hold-payouts"], ["dismissed"], "restricted"],
  [["hide", "suspend"], ["dismissed"], "suspended"],
])("with measures %j and decisions %j, the banner is %s", (measures, decisionIds, expected) => {
  expect(bannerKind({ measures, decisionIds }, ["dismissed"])).toBe(expected);
});

it.each([
  ["spam", "Spam"],
  ["no-action", "No action taken"],
  ["misleading-name", "The name is misleading"],
  ["from-a-newer-release", "from-a-newer-release"],
])("shows the audit reason %s as %s", (reason, expected) => {
  expect(reasonLabel(reason)).toBe(expected);
});

it("distinguishes a deleted actor from an entry without an actor", () => {
  expect(accountName({ id: "ada" })).toBe("Deleted account");
  expect(accountName(undefined)).toBe("System");
});
