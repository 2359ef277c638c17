/** Formats the entries of the audit log. */
import type { paths } from "@/api/types/users";
import { t, tOr } from "@/kit/language";

export type AuditEntry =
  paths["/admin/audit-log"]["get"]["responses"][200]["content"]["application/json"]["items"][number];

export function accountName(account: AuditEntry["actor"]): string {
  if (!account) return t("audit.system");
  return account.name ?? t("chat.deletedAccount");
}

/** Translates an entry's reason, which is a ground, an outcome or a verification reason. */
export function reasonLabel(reason: string): string {
  const labels = ["ground", "outcome", "verificationReason"].map((group) =>
    tOr(`moderation.${group}.${reason}`, ""),
  );
  return labels.find(Boolean) ?? reason;
}

/** Returns the ID of the event that an entry is about, unless the entry deletes that event. */
export function eventIdOf({ action, eventId, targetId }: AuditEntry): string | undefined {
  const isEvent = action.startsWith("event.") && action !== "event.delete";
  return isEvent ? targetId : (eventId ?? undefined);
}
