/** Requests that read and decide moderation cases. */
import { useAdminList, type ItemOf } from "@/admin/queries";
import type { decisionBody } from "@/admin/cases/decision";
import { body, users } from "@/api/client";
import { t } from "@/kit/language";
import type { TargetType } from "@/moderation/labels";

export const CASE_FILTERS = [
  "waiting",
  "appealed",
  "decided",
  "upheld",
  "reversed",
  "all",
] as const;

export type CaseFilter = (typeof CASE_FILTERS)[number];
export type ModerationCase = Awaited<ReturnType<typeof fetchCase>>;
export type Decision = ModerationCase["decisions"][number];
export type Report = ItemOf<typeof useReports>;

const CASE = "/admin/cases/{case_id}";

export function useCases(filters: () => { status?: Exclude<CaseFilter, "all">; ownerId?: string }) {
  return useAdminList("cases", filters, (query) =>
    body(users.GET("/admin/cases", { params: { query } })),
  );
}

export function fetchCase(caseId: string) {
  return body(users.GET(CASE, { params: { path: { case_id: caseId } } }));
}

export function useReports(caseId: string) {
  return useAdminList(
    "reports",
    () => ({ case_id: caseId }),
    ({ case_id, ...query }) =>
      body(users.GET(`${CASE}/reports`, { params: { path: { case_id }, query } })),
  );
}

export function fetchSnapshotPicture(caseId: string, reportId: string): Promise<Blob> {
  const params = { path: { case_id: caseId, report_id: reportId } };
  return body(users.GET(`${CASE}/reports/{report_id}/picture`, { params, parseAs: "blob" }));
}

/** Creates or reopens the case of a target. */
export function openCase(targetType: TargetType, targetId: string) {
  return body(users.POST("/admin/cases", { body: { targetType, targetId } }));
}

export function decideCase(
  { id, version }: ModerationCase,
  decision: ReturnType<typeof decisionBody>,
) {
  const params = { path: { case_id: id } };
  return body(users.POST(`${CASE}/decisions`, { params, body: { version, ...decision } }));
}

export function resolveDecision(
  { id, version }: ModerationCase,
  decisionId: string,
  resolution: { outcome: "upheld" | "reversed"; explanation: string },
) {
  const params = { path: { case_id: id, decision_id: decisionId } };
  const options = { params, body: { version, ...resolution } };
  return body(users.POST(`${CASE}/decisions/{decision_id}/resolution`, options));
}

/** Returns an account's name with its username, because display names are not unique. */
export function accountName({ name, username }: ModerationCase["owner"]): string {
  if (!username) return t("admin.deletedAccount");
  return name && name !== username ? `${name} (${username})` : username;
}
