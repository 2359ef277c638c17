/** The translated names of moderation codes. */
import { tOr } from "@/kit/language";

export const GROUNDS = [
  "fraud",
  "impersonation",
  "intellectual-property",
  "harassment",
  "hate-speech",
  "violence",
  "child-abuse",
  "privacy",
  "spam",
  "other",
] as const;
export type Ground = (typeof GROUNDS)[number];
export type TargetType = "event" | "profile" | "review" | "message";

type Group =
  | "action"
  | "adverseAction"
  | "basis"
  | "ground"
  | "measure"
  | "outcome"
  | "scope"
  | "status"
  | "target"
  | "verification"
  | "verificationReason";

/** Translates a code. A code from a newer release is returned unchanged. */
export function moderationLabel(group: Group, code: string): string {
  return tOr(`moderation.${group}.${code}`, code);
}

/** Returns a target's type. The API reports an artist's page as an event with a prefixed ID. */
export function targetKind(target: { targetType: string; targetId: string }): string {
  return target.targetId.startsWith("artist_") ? "artist" : target.targetType;
}

/** Formats a measure and its scope, such as `Stop sales (Entire account)`. */
export function measureLabel({ type, scope }: { type: string; scope: string }): string {
  const name = moderationLabel("measure", type);
  return type === "suspend" ? name : `${name} (${moderationLabel("scope", scope)})`;
}

/** Lists what a decision does. The result is empty for a decision to take no action. */
export function decisionLabel(decision: {
  action?: string | null;
  measures: { type: string; scope: string }[];
}): string {
  if (decision.action) return moderationLabel("adverseAction", decision.action);
  return decision.measures.map(measureLabel).join(", ");
}
