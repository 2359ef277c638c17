/** Turns the outcome of a scan into the colour, icon and text that door staff see. */
import type { Icon } from "@/kit/components/AppIcon.vue";
import { locale, t } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { parseShortCode } from "@/ticketing/check-in/ticketCode";
import { typeName } from "@/ticketing/offers";
import type { Tone } from "@/ticketing/scanner/feedback";
import type { Config, EventSummary, Ticket, Verdict } from "@/ticketing/scanner/protocol";
import { assignedGate, gatesFor } from "@/ticketing/scanner/rules";
import type { Outcome } from "@/ticketing/scanner/scanning";
import { seatLabel } from "@/ticketing/tables/seat";

export interface Result {
  tone: Tone;
  icon: Icon;
  title: string;
  /** The attendee's name and the ticket type, as far as the device knows them. */
  subject?: string;
  reason?: string;
  /** The table of the guest, and what the party still has to pay. */
  table?: string;
  isOffline?: boolean;
}

const DOUBLE_SCAN_MS = 60_000;

export function ticketTypeName({ ticketTypes }: Config, { typeId }: Ticket): string {
  return typeName(ticketTypes.find(({ id }) => id === typeId)?.name ?? "");
}

/** Describes one outcome, or the outcomes of an order that was checked in together. */
export function describeOutcomes(config: Config, outcomes: [Outcome, ...Outcome[]]): Result {
  const rejection = outcomes.find(({ verdict }) => verdict !== "accepted");
  const result = describeOutcome(config, rejection ?? outcomes[0]);
  const count = outcomes.filter(({ verdict }) => verdict === "accepted").length;
  if (outcomes.length === 1 || count === 0) return result;
  const title = t("scanner.acceptedCount", { count, total: outcomes.length });
  return rejection ? { ...result, tone: "warn", icon: "alert", title } : { ...result, title };
}

function describeOutcome(config: Config, outcome: Outcome): Result {
  const { verdict, ticket, request, scan } = outcome;
  const subject = [ticket?.name, ticket && ticketTypeName(config, ticket)].filter(Boolean);
  const common = {
    subject: subject.join(" · "),
    table: describeTable(ticket),
    isOffline: !scan.input.isOnline,
  };
  if (verdict === "accepted") {
    const age = config.event.minimumAge;
    const reason = age ? t("door.checkId", { age }) : undefined;
    return request.action === "in"
      ? { ...common, tone: "good", icon: "check", title: t("ticketing.verdict.admitted"), reason }
      : { ...common, tone: "good", icon: "back", title: t("scanner.checkedOut") };
  }
  const rejection = { ...common, reason: describeReason(config, outcome, verdict) };
  if (verdict === "unreadable") {
    const title = t("scanner.unreadable");
    return { ...rejection, tone: "warn", icon: "question", title, isOffline: false };
  }
  if (isDoubleScan(config, outcome)) {
    return { ...rejection, tone: "warn", icon: "alert", title: t("ticketing.verdict.again") };
  }
  const title = t(verdict === "other-event" ? "scanner.otherEvent" : "ticketing.verdict.refused");
  return { ...rejection, tone: "bad", icon: "cross", title };
}

function describeTable(ticket: Ticket | undefined): string | undefined {
  const table = ticket?.table;
  if (!table) return undefined;
  if (table.isNoShow) return t("tables.noShowVerdict");
  const { amount, currency } = table.balanceDue;
  const balance = amount && `${t("tables.balanceDue")} ${formatMoney(amount, currency)}`;
  return [seatLabel(table), balance].filter(Boolean).join(" · ");
}

/** Returns whether this gate admitted the ticket within the last minute. */
function isDoubleScan({ device }: Config, outcome: Outcome): boolean {
  const { verdict, ticket } = outcome;
  const isRecent = scanTime(outcome) - (ticket?.scannedAt ?? 0) < DOUBLE_SCAN_MS;
  return verdict === "used" && ticket?.gateId === device.gateId && isRecent;
}

function describeReason(
  { rules, event }: Config,
  outcome: Outcome,
  verdict: Exclude<Verdict, "accepted">,
): string {
  const { ticket, otherEvent } = outcome;
  const time = (value = 0) => formatMoment(value, event);
  const now = time(scanTime(outcome));
  const isUnmatched = verdict === "unknown" || verdict === "unverified";
  if (isUnmatched && parseShortCode(outcome.request.text ?? ""))
    return t("ticketing.rejection.unknown-short-code");
  switch (verdict) {
    case "used": {
      if (!ticket?.scannedAt) return t("ticketing.rejection.used");
      const gate = rules.gates.find(({ id }) => id === ticket.gateId)?.name;
      return [t("scanner.reason.used", { time: time(ticket.scannedAt) }), gate]
        .filter(Boolean)
        .join(" · ");
    }
    case "too-early":
      return t("scanner.reason.too-early", { time: time(rules.validFrom), now });
    case "too-late":
      return t("scanner.reason.too-late", { time: time(rules.validUntil), now });
    case "cut-off":
      return t("scanner.reason.cut-off", { time: time(ticket?.validUntil), now });
    case "wrong-type":
    case "wrong-gate": {
      const gates =
        ticket && (rules.isStrict ? [assignedGate(rules, ticket)] : gatesFor(rules, ticket));
      const gate = gates?.map((candidate) => candidate?.name).join(", ");
      return gate ? t("scanner.reason.wrong-gate", { gate }) : t("scanner.reason.wrong-type");
    }
    case "other-event":
      return [
        otherEvent?.title,
        otherEvent?.startsAt && formatMoment(otherEvent.startsAt, otherEvent),
      ]
        .filter(Boolean)
        .join(" · ");
    case "no-reentry":
    case "unreadable":
    case "unverified":
    case "unknown":
      return t(`scanner.reason.${verdict}`);
    default:
      return t(`ticketing.rejection.${verdict}`);
  }
}

function scanTime({ scan: { input } }: Outcome): number {
  return input.deviceTime + input.clockOffset;
}

/** Formats a date and time in the venue's time zone. */
export function formatMoment(time: number, { timeZone }: EventSummary): string {
  const options = { dateStyle: "medium", timeStyle: "short", timeZone } as const;
  return new Intl.DateTimeFormat(locale.value, options).format(time);
}
