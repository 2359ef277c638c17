/** The state and rules of the decision form. */
import { serverNow } from "@/kit/clock";
import type { Ground } from "@/moderation/labels";

export interface Measure {
  type: "hide" | "stop-sales" | "hold-payouts" | "suspend";
  scope: "target" | "owner";
}

export interface DecisionForm {
  measures: Measure[];
  /** How long the measures apply. 0 means until the decision is reversed. */
  days: number;
  ground: Ground | undefined;
  basis: "terms" | "law";
  reference: string;
  facts: string;
}

export const DURATIONS_IN_DAYS = [0, 1, 7, 30, 90, 365];

/** The owner of all content whose account was deleted before its case was opened. */
export const DELETED_USER_ID = "00000000-0000-0000-0000-000000000000";

const DAY_MS = 24 * 3_600_000;
const SALES_MEASURES = ["stop-sales", "hold-payouts"] as const;

export function emptyDecision(): DecisionForm {
  return { measures: [], days: 0, ground: undefined, basis: "terms", reference: "", facts: "" };
}

/** Returns the measures that a case allows, by scope. A deleted owner has no role. */
export function availableMeasures(
  targetType: string,
  owner: { id: string; role?: string | null },
): { scope: Measure["scope"]; types: Measure["type"][] }[] {
  const ownerTypes: Measure["type"][] = ["suspend", "hide"];
  if (owner.role !== "member") ownerTypes.push(...SALES_MEASURES);
  if (targetType === "profile") return [{ scope: "owner", types: ownerTypes }];
  const targetTypes: Measure["type"][] = ["hide"];
  if (targetType === "event") targetTypes.push(...SALES_MEASURES);
  if (owner.id === DELETED_USER_ID) return [{ scope: "target", types: targetTypes }];
  return [
    { scope: "target", types: targetTypes },
    { scope: "owner", types: ownerTypes },
  ];
}

/** Converts the form to a request body. Without measures, only the facts are sent. */
export function decisionBody({ days, ...fields }: DecisionForm, now = serverNow()) {
  if (!fields.measures.length) return { measures: [], facts: fields.facts };
  return { ...fields, endsAt: days ? new Date(now + days * DAY_MS).toISOString() : undefined };
}
