import { expect, it, vi } from "vitest";
import { toApiError } from "@/api/errors";
import { toFormErrors } from "@/users/formSubmit";

vi.mock("@/kit/language", () => ({
  language: { value: "it" },
  t: (key: string, values?: { minutes: number }) => [key, values?.minutes].join(" ").trim(),
  tOr: (_key: string, fallback: string) => fallback,
}));

it.each([
  [429, "Too Many Requests", "1", { "": "problem.networkLimit" }],
  [429, "max connections reached: 600", "", { "": "problem.networkLimit" }],
  [429, "too many mails", "600", { "": "users.tooManyAttempts 10" }],
  [429, "", "", { "": "problem.busy" }],
  [400, "name: must not imitate EvenToNight or its staff", "", { name: "users.reservedName" }],
])("translates a plain-text %i '%s'", (status, text, retryAfter, errors) => {
  const response = new Response(text, { status, headers: { "Retry-After": retryAfter } });
  expect(toFormErrors(toApiError(response, text))).toEqual(errors);
});
