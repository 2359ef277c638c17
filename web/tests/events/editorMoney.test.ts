import { describe, expect, it, vi } from "vitest";

vi.mock("@/users/session", () => ({ userId: { value: "me" } }));

import { changeImpact, saveableForm, ticketChanges, toForm, type Form } from "@/events/editor/form";
import { PRESETS, presetOf, validatePolicy } from "@/events/editor/refunds/policy";
import { platformFee, priceBreakdown } from "@/events/editor/tickets/fees";
import {
  isPaidTicket,
  newTicket,
  ticketBody,
  validateTicket,
  type TicketType,
} from "@/events/editor/tickets/tickets";

const SCHEDULE = { feePercent: 2.5, fixedFees: [{ amount: 0.37, currency: "EUR" }] };
const EVENT = {
  title: "Luna Piena",
  date: "2030-06-01T20:00:00",
  timeZone: "Europe/Rome",
  location: { name: "Arena", road: "Via Roma", city: "Rimini" },
};
const TYPE = {
  id: "standard",
  type: "Standard",
  currency: "EUR",
  totalQuantity: 100,
  price: 20.87,
  basePrice: 20,
  lastPrice: 34,
  lastTotalPrice: 35.22,
  phases: [{ until: "2030-05-01T10:00:00Z", price: 20, totalPrice: 20.87 }],
  vatRate: 7,
  passesFee: true,
} as TicketType;
const savedForm = () => toForm(EVENT, [TYPE], "UTC", PRESETS.staged);
const bodiesOf = ({ tickets, when, currency }: Form) =>
  tickets.map((ticket) => ticketBody(ticket, when, currency));

describe("fees and VAT", () => {
  it("sends the organizer's prices, never the totals with the fee", () => {
    expect(bodiesOf(savedForm())).toMatchObject([
      { price: 34, phases: [{ price: 20 }], vatRate: 7, passesFee: true },
    ]);
  });

  it("updates only the ticket type whose VAT rate changed", () => {
    const types = [TYPE, { ...TYPE, id: "vip", type: "VIP", vatRate: 19 }];
    const saved = toForm(EVENT, types, "UTC");
    const form = toForm(EVENT, [{ ...TYPE, vatRate: 10 }, ...types.slice(1)], "UTC");
    expect(ticketChanges(saved, form).changed).toMatchObject([{ id: "standard" }]);
  });

  it("carries the settings over to the next ticket type", () => {
    const form = savedForm();
    const settings = { vatRate: 7, passesFee: true };
    expect(bodiesOf(form)).toMatchObject([{ price: 34, ...settings }]);
    expect(form.refundPolicy).toEqual(PRESETS.staged);
    expect(newTicket("", form.tickets[0])).toMatchObject(settings);
  });

  it.each([
    [34, true, { total: 35.22, vat: 2.3, fee: 1.22, payout: 34 }],
    [34, false, { total: 34, vat: 2.22, fee: 1.22, payout: 32.78 }],
    [68, true, { total: 70.07, vat: 4.58, fee: 2.07, payout: 68 }],
    [0.3, false, { total: 0.3, vat: 0.02, fee: 0.3, payout: 0 }],
    [0, true, { total: 0, vat: 0, fee: 0, payout: 0 }],
  ])("previews a price of %d with the fee passed on: %s", (price, passesFee, expected) => {
    const fee = platformFee(price, "EUR", SCHEDULE);
    expect(priceBreakdown({ price, passesFee, vatRate: 7 }, "EUR", fee)).toEqual(expected);
  });

  it("rounds the fee half up to the currency's smallest unit", () => {
    expect(platformFee(8.2, "USD", SCHEDULE)).toBe(0.21);
    expect(platformFee(1_020, "JPY", SCHEDULE)).toBe(26);
  });

  it.each([null, 50.01, 7.125])("rejects the VAT rate %s", (vatRate) => {
    expect(validateTicket({ ...newTicket("VIP"), price: 10, vatRate }, [])).toBe("vat");
  });

  it("treats a free ticket type with a paid phase as paid", () => {
    const free = { ...newTicket("VIP"), price: 0 };
    expect(isPaidTicket(free)).toBe(false);
    expect(isPaidTicket({ ...free, phases: [{ until: "", price: 5 }] })).toBe(true);
  });
});

describe("the refund policy", () => {
  const tier = (hoursBefore: number | null, percent: number | null) => ({ hoursBefore, percent });

  it("recognizes a preset in any order", () => {
    expect(presetOf([tier(48, 50), tier(168, 100)])).toBe("staged");
    expect(presetOf([tier(48, 50)])).toBeUndefined();
  });

  it.each([
    [[tier(0, 50), tier(24, 100)], undefined],
    [[tier(null, 50)], "tier"],
    [[tier(24, 101)], "tier"],
    [[tier(24, 50), tier(24, 40)], "tierOrder"],
    [[tier(48, 50), tier(24, 100)], "tierOrder"],
  ])("validates %j", (tiers, problem) => {
    expect(validatePolicy(tiers)).toBe(problem);
  });

  it("keeps the saved policy while a tier is incomplete", () => {
    const form = { ...savedForm(), refundPolicy: [tier(24, null)] };
    expect(saveableForm(form, savedForm(), true).refundPolicy).toEqual(PRESETS.staged);
  });
});

it.each([
  ["another night", { date: "2030-06-02T20:00:00" }, true],
  ["a start after midnight", { date: "2030-06-01T23:00:00" }, false],
  ["another street", { location: { ...EVENT.location, road: "Via Po" } }, true],
  ["a minimum age", { minimumAge: 21 }, true],
  ["a last entry", { lastEntry: "01:00" }, true],
  ["a renamed venue", { location: { ...EVENT.location, name: "Dome" } }, false],
  ["another venue without an address", { location: { name: "Dome" } }, true],
])("decides whether %s lets buyers withdraw", (_, changes, expected) => {
  const form = toForm({ ...EVENT, ...changes }, [TYPE], "UTC");
  expect(changeImpact(savedForm(), form).allowsWithdrawal).toBe(expected);
});
