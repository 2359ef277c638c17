/** Requests that list and decide the verification of organizations. */
import { useAdminList, type ItemOf } from "@/admin/queries";
import { body, ticketing } from "@/api/client";

export const STATES = ["pending", "verified", "rejected", "revoked"] as const;
export const REASONS = [
  "details-incorrect",
  "identity-unconfirmed",
  "misleading-name",
  "other",
] as const;

export type Verification = ItemOf<typeof useVerifications>;
export type VerificationDecision = "approve" | "reject" | "revoke";
export type Reason = (typeof REASONS)[number];

export function useVerifications(filters: () => { verificationState: (typeof STATES)[number] }) {
  return useAdminList("verifications", filters, (query) =>
    body(ticketing.GET("/admin/verifications", { params: { query } })),
  );
}

/** Sends a decision. The fingerprint makes it fail if the organization has changed its details. */
export function decideVerification(
  { organizationId, fingerprint }: Verification,
  decision: VerificationDecision,
  reasons: { reason?: Reason; facts?: string; reference?: string },
) {
  const params = { path: { organization_id: organizationId } };
  const options = { params, body: { decision, fingerprint, ...reasons } };
  return body(ticketing.POST("/admin/verifications/{organization_id}/decision", options));
}
