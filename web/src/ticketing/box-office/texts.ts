/** Describes payments and errors of the box office. */
import { ApiError } from "@/api/errors";
import { t, tOr } from "@/kit/language";
import type { Tender } from "@/ticketing/box-office/api";
import { typeName } from "@/ticketing/offers";

interface Payment {
  lines: readonly { typeName: string; quantity: number }[];
  tender?: Tender | null;
  tableLabel?: string;
}

/** Returns a text such as `2 × Entry · Cash`. A payment without tickets is a table's balance. */
export function describePayment({ lines, tender, tableLabel }: Payment): string {
  const tickets = lines.map((line) => `${line.quantity} × ${typeName(line.typeName)}`).join(", ");
  const parts = [tickets || t("till.balance"), tableLabel, tender && t(`till.tender.${tender}`)];
  return parts.filter(Boolean).join(" · ");
}

/** Explains why the server did not accept a lead's decision. */
export function decisionErrorText(error: unknown): string {
  if (!(error instanceof ApiError)) return t("problem.generic");
  if (error.status === 0) return t("problem.offlineRetry");
  return tOr(`door.error.${error.code}`, t("problem.generic"));
}
