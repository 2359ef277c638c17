/** Lays out the lists of a night report as tables of text. */
import { t, tOr, type Key } from "@/kit/language";
import { formatMoney } from "@/kit/money";
import { typeName } from "@/ticketing/offers";
import { formatVenueTime } from "@/workspace/door/times";
import type { NightReport } from "@/workspace/night-report/queries";
import { formatCount, NO_VALUE } from "@/workspace/reports/numbers";

export interface Row {
  name: string;
  /** A second line below the name. */
  detail?: string;
  values: string[];
}

export interface Table {
  title: Key;
  /** The headings of the name and of each value. */
  columns: Key[];
  rows: Row[];
  total?: string[];
}

const joined = (...parts: (string | null | undefined)[]) => parts.filter(Boolean).join(" · ");
// A value of a newer release is shown as it is.
const label = (group: string, value: string) => tOr(`nightReport.${group}.${value}`, value);

function amountsOf({ currency }: NightReport) {
  return (amount: number | null | undefined) =>
    typeof amount === "number" ? formatMoney(amount, currency) : NO_VALUE;
}

export function channelTable(report: NightReport): Table {
  const amount = amountsOf(report);
  const { tickets, checkedIn } = report.headcount;
  return {
    title: "nightReport.byChannel",
    columns: ["nightReport.channel", "sources.tickets", "nightReport.checkedIn", "reports.revenue"],
    rows: report.channels.map((row) => ({
      name: label("channel", row.channel),
      values: [formatCount(row.tickets), formatCount(row.checkedIn), amount(row.revenue)],
    })),
    total: [formatCount(tickets), formatCount(checkedIn), amount(report.revenue)],
  };
}

export function tenderTable(report: NightReport): Table {
  const amount = amountsOf(report);
  return {
    title: "nightReport.byTender",
    columns: ["nightReport.tender", "reports.revenue"],
    rows: report.tenders.map((row) => ({
      name: label("tender", row.tender),
      values: [amount(row.revenue)],
    })),
    total: [amount(report.revenue)],
  };
}

export function priceTable(report: NightReport): Table {
  const amount = amountsOf(report);
  return {
    title: "nightReport.byPrice",
    columns: [
      "nightReport.item",
      "nightReport.price",
      "nightReport.quantity",
      "reports.revenue",
      "nightReport.returned",
    ],
    rows: report.lines.map((line) => ({
      name: line.kind === "ticket" ? typeName(line.name) : line.name || t("nightReport.table"),
      detail: joined(
        line.kind === "ticket" ? "" : label("kind", line.kind),
        label("channel", line.channel),
        line.channel === "door" ? label("tender", line.tender ?? "") : "",
      ),
      values: [
        amount(line.price),
        formatCount(line.quantity),
        amount(line.revenue),
        amount(line.returned || null),
      ],
    })),
    total: ["", "", amount(report.revenue), ""],
  };
}

const ADJUSTMENTS = {
  "paid-in": "nightReport.paidIn",
  "paid-out": "nightReport.paidOut",
  repayment: "till.done.repayment",
  void: "till.void.approved",
  "pending-void": "till.void.pending",
  "rejected-void": "till.void.rejected",
} as const;

export function adjustmentTable(report: NightReport): Table {
  const amount = amountsOf(report);
  return {
    title: "nightReport.adjustments",
    columns: ["till.reason", "nightReport.amount", "nightReport.decidedBy"],
    rows: report.adjustments.map((row) => ({
      name: row.reason || NO_VALUE,
      detail: joined(
        t(ADJUSTMENTS[row.kind]),
        row.cashier,
        formatVenueTime(row.at, report.timeZone),
      ),
      values: [amount(row.amount), row.decidedBy ?? NO_VALUE],
    })),
  };
}

export function addOnTable(report: NightReport): Table {
  const amount = amountsOf(report);
  return {
    title: "nightReport.addOns",
    columns: [
      "nightReport.kind.add-on",
      "nightReport.quantity",
      "nightReport.redeemed",
      "reports.revenue",
    ],
    rows: report.addOns.map((row) => ({
      name: row.name,
      values: [formatCount(row.sold), formatCount(row.redeemed), amount(row.revenue)],
    })),
  };
}

export function bookingTable(report: NightReport): Table {
  const amount = amountsOf(report);
  return {
    title: "nightReport.tables",
    columns: [
      "nightReport.table",
      "nightReport.guests",
      "nightReport.checkedIn",
      "nightReport.deposit",
      "nightReport.balancePaid",
      "nightReport.balanceDue",
      "nightReport.minimumSpend",
    ],
    rows: report.tables.map((row) => ({
      name: joined(row.zone, row.table),
      detail: joined(row.orderNumber, label("state", row.state)),
      values: [
        ...[row.partySize, row.checkedIn].map(formatCount),
        ...[row.deposit, row.balancePaid, row.balanceDue, row.minimumSpend].map(amount),
      ],
    })),
  };
}

export function hostTable(report: NightReport): Table {
  return {
    title: "nightReport.hosts",
    columns: [
      "nightReport.host",
      "nightReport.guests",
      "nightReport.checkedIn",
      "nightReport.allowance",
    ],
    rows: report.hosts.map((row) => ({
      name: row.name || t("nightReport.noHost"),
      values: [row.guests, row.checkedIn, row.allowance ?? undefined].map(formatCount),
    })),
  };
}

export function deviceTable(report: NightReport): Table {
  const counts = ["scans", "rejected", "undos", "overrides", "conflicts"] as const;
  return {
    title: "nightReport.devices",
    columns: ["nightReport.device", ...counts.map((name) => `nightReport.${name}` as const)],
    rows: report.devices.map((row) => ({
      name: row.name ?? t(row.isByAccount ? "nightReport.byAccount" : "nightReport.removedDevice"),
      detail: row.lastSeenAt
        ? t("door.lastSeen", { time: formatVenueTime(row.lastSeenAt, report.timeZone) })
        : "",
      values: counts.map((name) => formatCount(row[name])),
    })),
  };
}

export function redemptionTable(report: NightReport): Table {
  return {
    title: "nightReport.redemptions",
    columns: [
      "nightReport.device",
      "nightReport.scans",
      "nightReport.undos",
      "nightReport.conflicts",
    ],
    rows: report.devices
      .filter((row) => row.redemptions || row.redemptionUndos)
      .map((row) => ({
        name: row.name ?? t("nightReport.removedDevice"),
        values: [row.redemptions, row.redemptionUndos, row.redemptionConflicts].map((count) =>
          formatCount(count),
        ),
      })),
  };
}
