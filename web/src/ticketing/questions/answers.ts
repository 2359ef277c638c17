/** The answers to checkout questions, which survive a reload and a return from the payment page. */
import type { components } from "@/api/types/ticketing";
import { tabStorage } from "@/kit/storage";

export type Question = components["schemas"]["QuestionView"];
export type AnswerValue = components["schemas"]["AnswerInput"]["value"];
/** The fields of a request. Each is absent unless the event asks for it. */
export interface Answers {
  answers?: components["schemas"]["CheckoutAnswerInput"][];
  confirmedAge?: number;
}

export interface Draft {
  /** The entered values, by `Field.key`. */
  values: Record<string, AnswerValue>;
  confirmedAge?: number;
}

/** A question for the order or for one ticket. */
export interface Field {
  key: string;
  question: Question;
  itemIndex?: number;
}

/** Returns what is asked for one ticket of each of these types, and first what is asked once. */
export function fieldsFor(questions: Question[], typeIds: string[]): Field[] {
  const asked = (scope: Question["scope"], ids: string[]) =>
    questions.filter(
      (question) =>
        question.scope === scope && ids.some((id) => question.ticketTypeIds?.includes(id) ?? true),
    );
  const perTicket = typeIds.flatMap((typeId, itemIndex) => {
    // The key stays with its attendee when the quantity of another type changes.
    const ordinal = typeIds.slice(0, itemIndex).filter((id) => id === typeId).length;
    return asked("ticket", [typeId]).map((question) => ({
      key: `${typeId} ${ordinal} ${question.label}`,
      question,
      itemIndex,
    }));
  });
  const perOrder = asked("order", typeIds).map((question) => ({
    key: `order ${question.label}`,
    question,
  }));
  return [...perOrder, ...perTicket];
}

/** Returns the answer to send. A value that no longer fits its question counts as no answer. */
export function valueOf({ key, question }: Field, { values }: Draft): AnswerValue {
  const value = values[key];
  if (question.kind === "checkbox") return value === true;
  if (typeof value !== "string") return "";
  return question.kind === "text" || question.options.includes(value) ? value.trim() : "";
}

/** Converts a draft to the fields of a request. */
export function toAnswers(fields: Field[], draft: Draft, minimumAge?: number | null): Answers {
  const answers = fields
    .map((field) => ({
      question: field.question.label,
      value: valueOf(field, draft),
      itemIndex: field.itemIndex,
    }))
    .filter(({ value }) => value !== "");
  return {
    answers: answers.length ? answers : undefined,
    confirmedAge: minimumAge ? draft.confirmedAge : undefined,
  };
}

/** Returns the draft that this user, or this visitor, has entered in this tab. */
export function loadDraft(eventId: string, userId: string): Draft {
  const stored = tabStorage.getJson<{ userId: string; draft: Draft }>(storageKey(eventId));
  return stored && [userId, ""].includes(stored.userId) ? stored.draft : { values: {} };
}

export function saveDraft(eventId: string, userId: string, draft: Draft): void {
  tabStorage.setItem(storageKey(eventId), JSON.stringify({ userId, draft }));
}

export function forgetDraft(eventId: string): void {
  tabStorage.removeItem(storageKey(eventId));
}

function storageKey(eventId: string): string {
  return `answers:${eventId}`;
}
