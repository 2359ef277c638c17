import { describe, expect, it, vi } from "vitest";

vi.mock("@/users/session", () => ({ userId: { value: "me" } }));

import { moved, part } from "@/events/editor/poster/crop";
import {
  effects,
  eventBody,
  formOf,
  restored,
  missing,
  saveable,
  ticketChanges,
  type Form,
} from "@/events/editor/form";
import { locationOf, placeOf, placeProblem, pointOf } from "@/events/editor/where/place";
import { newTicket, ticketBody, ticketOf, ticketProblem } from "@/events/editor/tickets/tickets";
import { instants, nightOf, weeksLater, whenOf, whenProblem } from "@/events/editor/when/when";

const ZONE = "Europe/Rome";
const EVENT = {
  title: "Luna Piena",
  description: "Tre sale",
  date: "2030-06-01T20:00:00",
  endDate: "2030-06-02T03:00:00",
  timeZone: ZONE,
  location: { name: "Arena", city: "Rimini", country: "Italia", lat: 44.0678, lon: 12.5695 },
};
const TYPE = {
  id: "ett_1",
  eventId: "1",
  type: "Standard",
  price: 15.5,
  lastPrice: 15.5,
  currency: "EUR",
  availableQuantity: 90,
  soldQuantity: 10,
  heldQuantity: 0,
  totalQuantity: 100,
  isSoldOut: false,
  phases: [],
};
const opened = () => formOf(structuredClone(EVENT), [TYPE], ZONE);
const ticket = (values = {}) => ({ ...newTicket("VIP"), price: 30, ...values });

describe("what is typed", () => {
  it("is what was saved, there and back", () => {
    const form = opened();
    expect(form.when).toMatchObject({
      day: "2030-06-01",
      begin: "22:00",
      end: "05:00",
      endDay: "",
    });
    expect(eventBody(form, "DRAFT")).toMatchObject(EVENT);
    expect(ticketChanges(form, opened())).toEqual({ made: [], changed: [], removed: [] });
  });

  it("is saved as far as it is complete", () => {
    const saved = opened();
    const form: Form = {
      ...opened(),
      title: "Lu",
      when: { ...saved.when, begin: "" },
      tickets: [...saved.tickets, ticket({ price: null })],
    };
    expect(saveable(form, saved, true)).toEqual(saved);
    expect(saveable({ ...form, title: "Luna" }, saved, true).title).toBe("Luna");
  });

  it("loses what was emptied, though only a draft its title and place", () => {
    const emptied = { ...opened(), title: " ", description: "", place: placeOf() };
    const draft = eventBody(saveable(emptied, opened(), true), "DRAFT");
    expect(draft.clear).toEqual(["title", "description", "location"]);
    const event = eventBody(saveable(emptied, opened(), false), "PUBLISHED");
    expect(event).toMatchObject({
      title: EVENT.title,
      clear: ["description"],
      location: EVENT.location,
    });
  });

  it("keeps a saved ticket whose price is being typed anew", () => {
    const saved = opened();
    const form = opened();
    form.tickets = form.tickets.map((one) => ({ ...one, key: "other", price: null }));
    expect(ticketChanges(saved, saveable(form, saved, true)).removed).toEqual([]);
  });

  it("has a type once whose renaming got no response", () => {
    const typed = opened();
    Object.assign(typed.tickets[0] ?? {}, { name: "Late" });
    const current = formOf(EVENT, [{ ...TYPE, id: "ett_2", type: "Late" }], ZONE);
    expect(restored(current, opened(), typed).tickets).toMatchObject([
      { id: "ett_2", name: "Late" },
    ]);
  });

  it("leaves a type alone that was made anew elsewhere", () => {
    const current = formOf(EVENT, [{ ...TYPE, id: "ett_2", lastPrice: 99 }], ZONE);
    expect(restored(current, opened(), opened()).tickets).toEqual(current.tickets);
  });

  it("is put on top of what was saved elsewhere meanwhile", () => {
    const typed = { ...opened(), title: "Luna Nuova", tickets: [...opened().tickets, ticket()] };
    const other = { ...TYPE, id: "ett_2", type: "vip" };
    const current = formOf({ ...EVENT, description: "Due sale" }, [TYPE, other], ZONE);
    const result = restored(current, opened(), typed);
    expect(result).toMatchObject({ title: "Luna Nuova", description: "Due sale" });
    expect(result.tickets.map(({ id }) => id)).toEqual(["ett_1", "ett_2"]);
  });
});

describe("a date", () => {
  it("needs a time, and an end after its beginning", () => {
    const when = whenOf({}, ZONE);
    expect(whenProblem(when)).toBeUndefined();
    expect(whenProblem({ ...when, day: "2030-06-01" })).toBe("half");
    const whole = { ...when, day: "2030-06-01", begin: "22:00", end: "21:00" };
    expect(whenProblem(whole)).toBeUndefined();
    expect(whenProblem({ ...whole, endDay: "2030-06-01" })).toBe("end");
    expect(instants({ ...whole, end: "" }).endDate).toBe("2030-06-02T04:00:00");
  });

  it("belongs to the night before in the small hours", () => {
    const when = { ...whenOf({}, ZONE), day: "2030-06-02", begin: "01:00" };
    expect(nightOf(when)).toBe("2030-06-01");
  });

  it("is moved to the next such weekday by the clock, not by hours", () => {
    const when = whenOf({ date: "2026-10-23T21:00:00", timeZone: ZONE }, ZONE);
    const later = weeksLater(when, "2026-10-24");
    expect(later).toMatchObject({ day: "2026-10-30", begin: "23:00" });
    expect(weeksLater(when, "2026-10-01").day).toBe("2026-10-30");
    expect(instants(later).date).toBe("2026-10-30T22:00:00");
  });
});

describe("a place", () => {
  it("loses what belongs to another address", () => {
    const place = placeOf(EVENT.location);
    expect(locationOf(place)).toEqual(EVENT.location);
    expect(locationOf({ ...place, city: "Cesena" })).not.toHaveProperty("country");
    expect(locationOf({ ...place, road: "Via Roma 2" })).toHaveProperty("country", "Italia");
  });

  it("needs a name or a city, and both coordinates or none", () => {
    expect(placeProblem({ ...placeOf(), road: "Via Roma 1" })).toBe("place");
    expect(placeProblem({ ...placeOf(), city: "Rimini", lat: "44,1" })).toBe("pin");
    expect(placeProblem({ ...placeOf(), city: "Rimini", lat: "44,1", lon: "12" })).toBeUndefined();
  });

  it("is on the map once both coordinates are numbers", () => {
    expect(pointOf({ ...placeOf(), lat: "44,1", lon: "12" })).toEqual({ lat: 44.1, lon: 12 });
    for (const lon of ["", "east", "200"]) {
      expect(pointOf({ ...placeOf(), lat: "44,1", lon })).toBeUndefined();
    }
  });
});

describe("tickets", () => {
  const when = opened().when;

  it("have early prices by the place's clock, and the last one after them", () => {
    const typed = ticket({ phases: [{ until: "2030-05-01T12:00", price: 20 }] });
    const { phases = [], price } = ticketBody(typed, when, "EUR");
    expect(phases).toEqual([{ until: "2030-05-01T10:00:00Z", price: 20 }]);
    const view = { ...TYPE, price: 20, lastPrice: price, phases };
    expect(ticketOf(view, when)).toMatchObject({ price: 30, phases: typed.phases });
  });

  it("are refused without a price or with a name that is there", () => {
    expect(ticketProblem(ticket({ price: null }), [])).toBe("price");
    expect(ticketProblem(ticket({ price: 15.555 }), [])).toBe("price");
    expect(ticketProblem(ticket({ price: 1_000_000 }), [])).toBe("price");
    expect(ticketProblem(ticket({ price: 1_234.5 }), [])).toBeUndefined();
    expect(ticketProblem(ticket(), [ticket({ name: "vip " })])).toBe("twice");
    expect(ticketProblem(ticket({ price: 0 }), [])).toBeUndefined();
  });

  it("are made anew for another name, and changed for another price", () => {
    const saved = opened();
    const form = opened();
    form.tickets = form.tickets.map((one) => ({ ...one, price: 16 }));
    expect(ticketChanges(saved, form).changed).toHaveLength(1);
    form.tickets = form.tickets.map((one) => ({ ...one, name: "Early" }));
    expect(ticketChanges(saved, form)).toMatchObject({ made: [{}], changed: [], removed: [{}] });
    expect(effects(saved, form)).toMatchObject({ isMoved: false, withdrawn: [{ sold: 10 }] });
  });
});

describe("publishing", () => {
  it("needs a poster, a title, a date to come, a place and whole tickets", () => {
    const empty = formOf({}, [], ZONE);
    expect(missing(empty, false, "2030-01-01T00:00:00Z")).toHaveLength(4);
    expect(missing(opened(), true, "2030-01-01T00:00:00Z")).toEqual([]);
    expect(missing(opened(), true, "2030-07-01T00:00:00Z")).toEqual(["date"]);
    const half = { ...opened(), tickets: [ticket({ price: null })] };
    expect(missing(half, true, "2030-01-01T00:00:00Z")).toEqual(["tickets"]);
  });
});

describe("a poster's part of a picture", () => {
  const picture = { width: 2_000, height: 1_000 };
  const whole = { zoom: 1, x: 0.5, y: 0.5 };

  it("fills its shape and stays inside", () => {
    expect(part(picture, whole)).toEqual({ left: 600, top: 0, width: 800, height: 1_000 });
    const edge = moved(picture, whole, 9, 9);
    expect(part(picture, edge).left).toBe(1_200);
    expect(moved(picture, whole, 0, 0, 99).zoom).toBe(4);
  });
});

describe("the length of an event in Rome", () => {
  it.each([
    ["2026-12-23", "22:00", "2027-01-06", "22:00", undefined],
    ["2026-12-23", "22:00", "2027-01-06", "22:01", "end"],
    ["2027-03-28", "02:30", "", "03:30", "end"],
  ])("from %s %s to %s %s has the problem %s", (day, begin, endDay, end, problem) => {
    expect(whenProblem({ ...whenOf({}, "Europe/Rome"), day, begin, endDay, end })).toBe(problem);
  });
});

it.each(["2030-05-31T21:59:59Z", "2030-10-27T01:30:00Z"])(
  "leaves a sale's end at %s until another one is typed",
  (saleEnd) => {
    const when = whenOf(EVENT, ZONE);
    const ticket = ticketOf({ ...TYPE, saleEnd }, when);
    expect(ticketBody({ ...ticket, quantity: 7 }, when, "EUR").saleEnd).toBe(saleEnd);
    const retyped = { ...ticket, saleEnd: "2030-05-30T12:00" };
    expect(ticketBody(retyped, when, "EUR").saleEnd).toBe("2030-05-30T10:00:00Z");
  },
);
