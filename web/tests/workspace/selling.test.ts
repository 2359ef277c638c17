import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it, vi } from "vitest";
import { ApiError } from "@/api/errors";
import { setLanguage, t } from "@/kit/language";
import { moderationLabel } from "@/moderation/labels";
import type { Membership } from "@/teams/acting";
import type { Order, Ticket } from "@/ticketing/types";
import { refundableTickets } from "@/workspace/orders/refunds";
import { ticketStates } from "@/workspace/orders/ticketStates";
import {
  codeBody,
  rulesBody,
  toDraft,
  toggledBody,
  useCodeDraft,
} from "@/workspace/selling/codes/draft";
import { errorText } from "@/workspace/selling/errors";
import { permanentUrl, shareUrl, suggestRef } from "@/workspace/selling/links";
import { commissionBody, toCommissionDraft } from "@/workspace/selling/promoters/commission";
import type { PromoCode } from "@/workspace/selling/queries";
import { allowedTabs } from "@/workspace/selling/tabs";

vi.mock("@/users/session", () => ({}));

const ZONE = "Europe/Rome";
const RULES = {
  ticketTypeIds: ["early", "vip"],
  maxUses: 10,
  maxUsesPerBuyer: 1,
  maxTicketsPerOrder: 2,
  // Neither time fits into an input: one has seconds, and the other is in a repeated hour.
  startsAt: "2030-05-01T10:00:30Z",
  endsAt: "2030-10-27T01:30:00Z",
};
const CODE: PromoCode = {
  ...RULES,
  id: "code",
  code: "FRIENDS",
  status: "active",
  isDisabled: false,
  amountOff: { amount: 7.5, currency: "EUR" },
  reservation: { ticketTypeId: "vip", quantity: 20, remaining: 15 },
  uses: 3,
  discountGiven: { amount: 22.5, currency: "EUR" },
  discountsGiven: [{ amount: 22.5, currency: "EUR" }],
  ticketTypeNames: [],
  createdAt: "2030-01-01T00:00:00Z",
};
const CODE_BODY = {
  ...RULES,
  percentOff: null,
  amountOff: 7.5,
  currency: "EUR",
  reservation: { ticketTypeId: "vip", quantity: 20 },
};

beforeAll(async () => {
  vi.stubGlobal("document", { documentElement: {} });
  vi.stubGlobal("location", { origin: "https://example.com" });
  await setLanguage("en");
});

describe("a promo code", () => {
  const draft = toDraft(CODE, ZONE);

  it("keeps all rules when it is saved unchanged or disabled", () => {
    expect(codeBody(draft, ZONE, CODE)).toEqual(CODE_BODY);
    expect(toggledBody(CODE)).toEqual({ ...CODE_BODY, isDisabled: true });
  });

  it("sends only the selected kind of discount", () => {
    const edited = { ...draft, discountKind: "percent" as const, percentOff: 20 };
    expect(rulesBody(edited, ZONE)).toMatchObject({ percentOff: 20, amountOff: null });
  });

  it("sends an empty limit as null, and an edited time in UTC", () => {
    const edited = { ...draft, maxUses: "" as const, endsAt: "2030-06-01T23:00" };
    const expected = { maxUses: null, endsAt: "2030-06-01T21:00:00Z" };
    expect(rulesBody(edited, ZONE, CODE)).toMatchObject(expected);
  });

  it("reserves only a type that it applies to", () => {
    const reservationFor = (...ticketTypeIds: string[]) =>
      codeBody({ ...draft, ticketTypeIds }, ZONE).reservation;
    expect(reservationFor("early")).toEqual({ ticketTypeId: "early", quantity: 20 });
    expect(reservationFor()).toBeNull();
  });
});

describe("the tickets per order of a new code", () => {
  const blank = () => toDraft(undefined, ZONE);

  it("are 1 in a batch of single-use codes", () => {
    const draft = useCodeDraft({ ...blank(), maxUses: 1 });
    draft.value.percentOff = 100;
    expect(rulesBody(draft.value, ZONE).maxTicketsPerOrder).toBe(1);
  });

  it("follow the discount until the organizer sets them", () => {
    const { value: draft } = useCodeDraft(blank());
    const limitAt = (percentOff: number) => Object.assign(draft, { percentOff }).maxTicketsPerOrder;
    expect([limitAt(100), limitAt(20)]).toEqual([1, ""]);
    draft.maxTicketsPerOrder = 4;
    expect([limitAt(100), limitAt(20)]).toEqual([4, 4]);
  });

  it("are not applied to a stored code", () => {
    expect(useCodeDraft({ ...blank(), percentOff: 100 }, false).value.maxTicketsPerOrder).toBe("");
  });
});

it("builds a share link from a ref and a code", () => {
  expect(shareUrl({ eventId: "e1", shortPath: "/e/luna-k7" }, { ref: "owl" })).toBe(
    "https://example.com/e/luna-k7?ref=owl",
  );
  expect(shareUrl({ eventId: "e1" }, { ref: "owl", code: "" })).toBe(
    "https://example.com/events/e1?ref=owl",
  );
  expect(shareUrl({ eventId: "e1" }, { ref: "owl", code: "A&B" })).toMatch(/\?ref=owl&code=A%26B$/);
});

it.each([
  [" Zoë Ng! ", "zoe-ng"],
  ["夜", ""],
  ["a".repeat(60), "a".repeat(40)],
])("suggests a ref for %s", (name, expected) => {
  expect(suggestRef(name)).toBe(expected);
});

it("shows a team member only the tabs that their permissions allow", () => {
  const finance = { permissions: ["read-sales", "read-orders"] } as Membership;
  expect(allowedTabs(finance)).toEqual(["promoters", "add-ons", "waiting-list"]);
  expect(allowedTabs(null)).toHaveLength(7);
});

it.each([
  [409, "capacity", "below-taken", /already sold or reserved/],
  [409, "size", "below-taken", /Guests already have/],
  [409, "eventId", "guests-closed", /has ended/],
  [409, "code", "promo-code-taken", /code already exists/],
  [400, "endsAt", "", /must expire after/],
])("explains status %i for the field %s", (status, field, code, expected) => {
  expect(errorText(new ApiError(status, "", field, code))).toMatch(expected);
});

it("shows a listed ticket as listed instead of cancelled, and can refund it", () => {
  const cancelled = { status: { value: "CANCELLED" } } as Ticket;
  const listed: Ticket = { ...cancelled, resaleStatus: "listed", isTransferred: true };
  expect(ticketStates(listed)).toEqual(["Listed for resale", "Transferred"]);
  expect(ticketStates(cancelled)).toEqual([t("ticketing.void")]);
  expect(refundableTickets({ tickets: [cancelled, listed] } as Order)).toEqual([listed]);
});

it("has a label for every audit action of the ticketing service", () => {
  const folder = join(import.meta.dirname, "../../../services/ticketing");
  const actions = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".py"))
    .flatMap((name) => [
      ...readFileSync(join(folder, name), "utf8").matchAll(/(?:caller,|action =)\s+"(\S+\.\S+)"/g),
    ])
    .map(([, action = ""]) => action);
  expect(actions).toContain("event.remove-waiting-list-entry");
  expect(actions.filter((action) => moderationLabel("action", action) === action)).toEqual([]);
});

describe("standing items", () => {
  it("keeps the ticket type names and the currency of a code that is disabled", () => {
    const code = { ...CODE, ticketTypeIds: [], ticketTypeNames: ["Table, front", "VIP"] };
    expect(toggledBody(code)).toMatchObject({
      ticketTypeNames: ["Table, front", "VIP"],
      currency: "EUR",
      reservation: null,
    });
  });

  it("links to the series, or else to the organizer", () => {
    expect(permanentUrl({ organizationId: "club", seriesId: "fridays" }, { ref: "ada" })).toBe(
      "https://example.com/series/fridays?ref=ada",
    );
    expect(permanentUrl({ organizationId: "club" }, { code: "HI" })).toBe(
      "https://example.com/users/club?code=HI",
    );
  });
});

it.each([null, { percent: 12.5 }, { amount: 2, currency: "CHF" }])(
  "saves the commission %o unchanged when a promoter is renamed",
  (commission) => expect(commissionBody(toCommissionDraft(commission))).toEqual(commission),
);
