/** Turns the outcome of a redemption into the colour, icon and text that bar staff see. */
import { t } from "@/kit/language";
import type { Config } from "@/ticketing/scanner/protocol";
import { unitsLeft, type RedemptionOutcome } from "@/ticketing/scanner/redeeming";
import { describeOutcomes, formatMoment, type Result } from "@/ticketing/scanner/results";

export function addOnName({ addOns }: Config, addOnId: string | undefined): string {
  return addOns?.find(({ id }) => id === addOnId)?.name ?? "";
}

export function describeRedemption(config: Config, outcome: RedemptionOutcome): Result {
  const { verdict, scan, ticket, addOn } = outcome;
  const name = addOnName(config, scan.input.addOnId);
  const subject = [ticket?.name, name].filter(Boolean).join(" · ");
  const common = { subject, isOffline: !scan.input.isOnline };
  const rejection = { ...common, tone: "bad", icon: "cross" } as const;
  switch (verdict) {
    case "accepted": {
      const reason = t("addOns.scanner.left", { count: addOn ? unitsLeft(addOn) : 0 });
      return { ...common, tone: "good", icon: "check", title: t("addOns.redeemed"), reason };
    }
    case "redeemed": {
      const at = addOn?.redemptions.at(-1)?.at;
      const reason = at ? formatMoment(at, config.event) : undefined;
      return { ...rejection, title: t("addOns.scanner.alreadyRedeemed"), reason };
    }
    case "not-bought":
      return { ...rejection, title: t("addOns.scanner.notBought") };
    default: {
      const result = describeOutcomes(config, [{ ...outcome, verdict }]);
      return result.tone === "bad" ? { ...result, title: t("addOns.scanner.invalid") } : result;
    }
  }
}
