import { beforeAll, describe, expect, it, vi } from "vitest";
import { setLanguage } from "@/kit/language";
import { breakdownRows } from "@/ticketing/prices/breakdown";
import { convertAmount, isLocalCurrency, regionOf } from "@/ticketing/prices/conversion";
import { describeRefundPolicy } from "@/ticketing/prices/refundPolicy";

const euros = (amount: number) => ({ amount, currency: "EUR" });

beforeAll(async () => {
  vi.stubGlobal("document", { documentElement: {} });
  await setLanguage("en");
});

describe("the price breakdown", () => {
  it("lists the fee, the net amount and the VAT of each rate", () => {
    const taxes = [{ rate: 7, net: euros(65.49), vat: euros(4.58) }];
    expect(breakdownRows({ bookingFee: euros(2.07), net: euros(65.49), taxes })).toEqual([
      { label: "Booking fee (included)", money: euros(2.07) },
      { label: "Total before VAT", money: euros(65.49) },
      { label: "VAT 7%", money: euros(4.58) },
    ]);
  });

  it("is empty without a fee and VAT", () => {
    expect(breakdownRows({ bookingFee: euros(0), net: euros(20), taxes: [] })).toEqual([]);
  });
});

describe("the refund policy", () => {
  it("starts with the earliest deadline and says when refunds end", () => {
    const tiers = [
      { hoursBefore: 24, percent: 50 },
      { hoursBefore: 168, percent: 100 },
    ];
    expect(describeRefundPolicy(tiers)).toEqual([
      "100% refund until 7 days before the start.",
      "50% refund until 24 hours before the start.",
      "No refund after that.",
    ]);
  });

  it("has no cut-off if it lasts until the start", () => {
    expect(describeRefundPolicy([{ hoursBefore: 0, percent: 80 }])).toEqual([
      "80% refund until the event starts.",
    ]);
  });

  it.each([[[]], [[{ hoursBefore: 48, percent: 0 }]]])("promises no refund for %j", (tiers) => {
    expect(describeRefundPolicy(tiers)).toEqual(["No refund if you can't attend."]);
  });
});

describe("approximate prices", () => {
  const rates = [
    { currency: "EUR", unitsPerDollar: 0.8 },
    { currency: "GBP", unitsPerDollar: 0.7 },
  ];

  it.each([
    ["de-CH", "CHF"],
    ["en-IE", "EUR"],
    ["it", "EUR"],
    ["pl", "PLN"],
    ["en-US@posix", undefined],
  ])("for the language %s are in %s", (language, expected) => {
    const currencies = ["CHF", "EUR", "PLN", "USD"];
    expect(currencies.find((code) => isLocalCurrency(code, regionOf(language)))).toBe(expected);
  });

  it("are rounded", () => {
    expect(convertAmount(70.07, "EUR", "GBP", rates)).toBe(61);
    expect(convertAmount(5, "EUR", "GBP", rates)).toBe(4.4);
  });

  it("are missing without a rate", () => {
    expect(convertAmount(20, "EUR", "JPY", rates)).toBeUndefined();
  });
});
