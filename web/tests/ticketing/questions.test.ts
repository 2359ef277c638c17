import { describe, expect, test } from "vitest";
import { fieldsFor, toAnswers, type Question } from "@/ticketing/questions/answers";
import { withBarredWarning } from "@/ticketing/scanner/barred";
import type { Result } from "@/ticketing/scanner/results";
import type { Outcome } from "@/ticketing/scanner/scanning";

const DIET: Question = {
  label: "Diet",
  kind: "choice",
  scope: "ticket",
  isRequired: true,
  options: ["Vegan", "Any"],
  ticketTypeIds: ["vip"],
};
const HOST: Question = { ...DIET, label: "Host", kind: "text", scope: "order", options: [] };

describe("checkout questions", () => {
  test("a standard ticket sends no new field, even with an earlier draft", () => {
    const draft = { values: { "order Host": "Lena" }, confirmedAge: 18 };
    const request = toAnswers(fieldsFor([DIET, HOST], ["standard"]), draft, undefined);
    expect(JSON.stringify(request)).toBe("{}");
  });

  test("an answer stays with its attendee when another ticket is added before it", () => {
    const [field] = fieldsFor([DIET], ["vip"]);
    const draft = { values: { [field?.key ?? ""]: "Vegan" } };
    const { answers } = toAnswers(fieldsFor([DIET], ["standard", "vip", "vip"]), draft);
    expect(answers).toEqual([{ question: "Diet", value: "Vegan", itemIndex: 1 }]);
  });

  test("an option that the organizer has removed is not sent", () => {
    const fields = fieldsFor([DIET], ["vip"]);
    const draft = { values: { [fields[0]?.key ?? ""]: "Halal" } };
    expect(toAnswers(fields, draft).answers).toBeUndefined();
  });
});

describe("the warning about a barred person", () => {
  const entry = { name: "Max", reason: "Fight", attendeeName: "", type: "", isCheckedIn: false };
  const barred = [{ ...entry, ticketId: "a" }];
  const good: Result = { tone: "good", icon: "check", title: "Admitted" };
  const outcome = (id: string, verdict = "accepted", action = "in") =>
    ({ verdict, ticket: { id }, request: { action } }) as Outcome;

  test("turns the admission of a group with that ticket yellow", () => {
    const result = withBarredWarning(good, [outcome("b"), outcome("a")], barred);
    expect(result.tone).toBe("warn");
    expect(result.reason).toContain("Max · Fight");
  });

  test("leaves a rejection red, and other tickets and check-outs unchanged", () => {
    const rejected = withBarredWarning({ ...good, tone: "bad" }, [outcome("a", "used")], barred);
    expect([rejected.tone, rejected.reason?.includes("Max")]).toEqual(["bad", true]);
    expect(withBarredWarning(good, [outcome("b")], barred)).toBe(good);
    expect(withBarredWarning(good, [outcome("a", "accepted", "out")], barred)).toBe(good);
  });
});
