/** What an organization must set up before it can sell paid tickets. */
import { computed } from "vue";
import { useVerification } from "@/moderation/verification/queries";
import { can, organizerId } from "@/teams/acting";
import { hasVerifiedEmail } from "@/users/session";
import { usePaymentSettings, useSeller } from "@/workspace/payouts/queries";

export type SellerRequirement = "email" | "payouts" | "approval";

/**
 * Returns this site's requirements in the order in which to meet them.
 *
 * A requirement is omitted while its state is unknown, for example to a team member who may not see
 * the payout account. The server checks all of them.
 */
export function useSellerRequirements(enabled: () => boolean = () => true) {
  const { data: settings } = usePaymentSettings();
  const needsAccount = () =>
    enabled() && settings.value?.payoutMode === "connect" && can("manage-payouts");
  const { data: seller } = useSeller(needsAccount);
  const { data: verification } = useVerification(() =>
    enabled() && settings.value?.requiresSellerApproval ? organizerId.value : "",
  );
  return computed(() => {
    const requirements: { name: SellerRequirement; isMet: boolean }[] = [];
    if (enabled() && settings.value?.requiresVerifiedEmail)
      requirements.push({ name: "email", isMet: hasVerifiedEmail.value });
    if (needsAccount() && seller.value)
      requirements.push({ name: "payouts", isMet: seller.value.accountState === "active" });
    if (verification.value)
      requirements.push({ name: "approval", isMet: verification.value.isVerified });
    return requirements;
  });
}
