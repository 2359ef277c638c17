/** Warns a lead about the ticket of a barred person. The verdict itself does not change. */
import { t } from "@/kit/language";
import type { BarredTicket } from "@/ticketing/scanner/protocol";
import type { Result } from "@/ticketing/scanner/results";
import type { Outcome } from "@/ticketing/scanner/scanning";

export function withBarredWarning(
  result: Result,
  outcomes: Outcome[],
  barredTickets: BarredTicket[] = [],
): Result {
  const entering = outcomes.filter(({ request }) => request.action === "in");
  const barred = barredTickets.find(({ ticketId }) =>
    entering.some(({ ticket }) => ticket?.id === ticketId),
  );
  if (!barred) return result;
  const details = [barred.name, barred.reason];
  // A rejection stays red. The lead must know of the bar before overriding it.
  if (!entering.some(({ verdict }) => verdict === "accepted")) {
    const reason = [result.reason, t("barred.warning"), ...details].filter(Boolean).join(" · ");
    return { ...result, reason };
  }
  const reason = [...details, t("barred.verdictHint")].filter(Boolean).join(" · ");
  return { ...result, tone: "warn", icon: "alert", title: t("barred.warning"), reason };
}
