import { describe, expect, it, vi } from "vitest";

vi.mock("@/users/session", () => ({ userId: { value: "me" } }));

import {
  changeImpact,
  duplicateForm,
  eventBody,
  mergeEventFields,
  toForm,
  restoreBackup,
  unmetRequirements,
  saveableForm,
  ticketChanges,
  type Form,
} from "@/events/editor/form";
import { toLocation, toPlace, validatePlace, pointOf } from "@/events/editor/venue/place";
import {
  newTicket,
  rescheduleTicket,
  ticketBody,
  toTicketFields,
  validateTicket,
} from "@/events/editor/tickets/tickets";
import {
  toUtcRange,
  nightOf,
  moveToFutureWeek,
  toSchedule,
  validateSchedule,
} from "@/events/editor/schedule/schedule";

const ZONE = "Europe/Rome";
const EVENT = {
  title: "Luna Piena",
  description: "Tre sale",
  lineup: [{ name: "Mara Volt", startTime: "23:00", stage: "Garden", artistId: "artist_1" }],
  minimumAge: 18,
  lastEntry: "02:00",
  dressCode: "All black",
  accessibility: "Step-free",
  unlisted: true,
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
  basePrice: 15.5,
  lastPrice: 15.5,
  lastTotalPrice: 15.5,
  fee: 0,
  passesFee: false,
  vatRate: 0,
  currency: "EUR",
  availableQuantity: 90,
  soldQuantity: 10,
  heldQuantity: 0,
  totalQuantity: 100,
  isSoldOut: false,
  isHidden: false,
  allottedQuantity: 0,
  waitingQuantity: 0,
  withheldQuantity: 0,
  phases: [],
};
const savedForm = () => toForm(structuredClone(EVENT), [TYPE], ZONE);
const ticket = (values = {}) => ({ ...newTicket("VIP"), price: 30, ...values });

describe("the event form", () => {
  it("round-trips a saved event without changes", () => {
    const form = savedForm();
    expect(form.when).toMatchObject({
      day: "2030-06-01",
      start: "22:00",
      end: "05:00",
      endDay: "",
    });
    expect(eventBody(form, "DRAFT")).toMatchObject(EVENT);
    expect(ticketChanges(form, savedForm())).toEqual({ created: [], changed: [], removed: [] });
  });

  it("saves valid fields and keeps the saved values of invalid fields", () => {
    const saved = savedForm();
    const form: Form = {
      ...savedForm(),
      title: "Lu",
      when: { ...saved.when, start: "" },
      tickets: [...saved.tickets, ticket({ price: null })],
    };
    expect(saveableForm(form, saved, true)).toEqual(saved);
    expect(saveableForm({ ...form, title: "Luna" }, saved, true).title).toBe("Luna");
  });

  it("clears emptied fields, except the title and venue of a published event", () => {
    const emptied = { ...savedForm(), title: " ", description: "", place: toPlace() };
    const draft = eventBody(saveableForm(emptied, savedForm(), true), "DRAFT");
    expect(draft.clear).toEqual(["title", "location", "description"]);
    const event = eventBody(saveableForm(emptied, savedForm(), false), "PUBLISHED");
    expect(event).toMatchObject({
      title: EVENT.title,
      clear: ["description"],
      location: EVENT.location,
    });
  });

  it("does not list an event again that was unlisted elsewhere", () => {
    const base = { ...savedForm(), unlisted: false };
    const merged = mergeEventFields(savedForm(), base, { ...base, minimumAge: null });
    const body = eventBody({ ...base, ...merged }, "PUBLISHED");
    expect(body).toMatchObject({ unlisted: true, clear: ["minimumAge"] });
  });

  it("does not delete a saved ticket type while its price is empty", () => {
    const saved = savedForm();
    const form = savedForm();
    form.tickets = form.tickets.map((row) => ({ ...row, key: "other", price: null }));
    expect(ticketChanges(saved, saveableForm(form, saved, true)).removed).toEqual([]);
  });

  it("does not duplicate a renamed ticket type after a lost response", () => {
    const edited = savedForm();
    Object.assign(edited.tickets[0] ?? {}, { name: "Late" });
    const current = toForm(EVENT, [{ ...TYPE, id: "ett_2", type: "Late" }], ZONE);
    expect(restoreBackup(current, savedForm(), edited).tickets).toMatchObject([
      { id: "ett_2", name: "Late" },
    ]);
  });

  it("preserves a ticket type that was re-created elsewhere", () => {
    const current = toForm(EVENT, [{ ...TYPE, id: "ett_2", lastPrice: 99 }], ZONE);
    expect(restoreBackup(current, savedForm(), savedForm()).tickets).toEqual(current.tickets);
  });

  it("merges a backup with changes saved elsewhere", () => {
    const edited = {
      ...savedForm(),
      title: "Luna Nuova",
      tickets: [...savedForm().tickets, ticket()],
    };
    const other = { ...TYPE, id: "ett_2", type: "vip" };
    const current = toForm({ ...EVENT, description: "Due sale" }, [TYPE, other], ZONE);
    const result = restoreBackup(current, savedForm(), edited);
    expect(result).toMatchObject({ title: "Luna Nuova", description: "Due sale" });
    expect(result.tickets.map(({ id }) => id)).toEqual(["ett_1", "ett_2"]);
  });
});

describe("the schedule", () => {
  it("requires a start time and an end after the start", () => {
    const when = toSchedule({}, ZONE);
    expect(validateSchedule(when)).toBeUndefined();
    expect(validateSchedule({ ...when, day: "2030-06-01" })).toBe("half");
    const complete = { ...when, day: "2030-06-01", start: "22:00", end: "21:00" };
    expect(validateSchedule(complete)).toBeUndefined();
    expect(validateSchedule({ ...complete, endDay: "2030-06-01" })).toBe("end");
    expect(toUtcRange({ ...complete, end: "" }).endDate).toBe("2030-06-02T04:00:00");
  });

  it("assigns an early-morning start to the previous night", () => {
    const when = { ...toSchedule({}, ZONE), day: "2030-06-02", start: "01:00" };
    expect(nightOf(when)).toBe("2030-06-01");
  });

  it("keeps the local time when moved by a week across a daylight saving change", () => {
    const when = toSchedule({ date: "2026-10-23T21:00:00", timeZone: ZONE }, ZONE);
    const later = moveToFutureWeek(when, "2026-10-24");
    expect(later).toMatchObject({ day: "2026-10-30", start: "23:00" });
    expect(moveToFutureWeek(when, "2026-10-01").day).toBe("2026-10-30");
    expect(toUtcRange(later).date).toBe("2026-10-30T22:00:00");
  });
});

describe("the venue", () => {
  it("drops the country when the city changes, but not when the street changes", () => {
    const place = toPlace(EVENT.location);
    expect(toLocation(place)).toEqual(EVENT.location);
    expect(toLocation({ ...place, city: "Cesena" })).not.toHaveProperty("country");
    expect(toLocation({ ...place, road: "Via Roma 2" })).toHaveProperty("country", "Italia");
  });

  it("needs a name or a city, and both coordinates or none", () => {
    expect(validatePlace({ ...toPlace(), road: "Via Roma 1" })).toBe("place");
    expect(validatePlace({ ...toPlace(), city: "Rimini", lat: "44,1" })).toBe("pin");
    expect(validatePlace({ ...toPlace(), city: "Rimini", lat: "44,1", lon: "12" })).toBeUndefined();
  });

  it("has a map position only if both coordinates are valid", () => {
    expect(pointOf({ ...toPlace(), lat: "44,1", lon: "12" })).toEqual({ lat: 44.1, lon: 12 });
    for (const lon of ["", "east", "200"]) {
      expect(pointOf({ ...toPlace(), lat: "44,1", lon })).toBeUndefined();
    }
  });
});

describe("ticket types", () => {
  const when = savedForm().when;

  it("convert price phases between local time and UTC and keep the regular price", () => {
    const edited = ticket({ phases: [{ until: "2030-05-01T12:00", price: 20 }] });
    const { phases = [], price } = ticketBody(edited, when, "EUR");
    expect(phases).toEqual([{ until: "2030-05-01T10:00:00Z", price: 20 }]);
    const storedPhases = phases.map(({ until, price }) => ({
      until: until ?? "",
      price,
      totalPrice: price,
    }));
    const view = { ...TYPE, price: 20, lastPrice: price, phases: storedPhases };
    expect(toTicketFields(view, when)).toMatchObject({ price: 30, phases: edited.phases });
  });

  it("fail validation with an invalid price or a duplicate name", () => {
    expect(validateTicket(ticket({ price: null }), [])).toBe("price");
    expect(validateTicket(ticket({ price: 15.555 }), [])).toBe("price");
    expect(validateTicket(ticket({ price: 1_000_000 }), [])).toBe("maxPrice");
    expect(validateTicket(ticket({ price: 1_000_000 }), [], "VND")).toBeUndefined();
    expect(validateTicket(ticket({ price: 100_000 }), [], "KWD")).toBe("maxPrice");
    expect(validateTicket(ticket({ price: 1_234.5 }), [])).toBeUndefined();
    expect(validateTicket(ticket(), [ticket({ name: "vip " })])).toBe("twice");
    expect(validateTicket(ticket({ price: 0 }), [])).toBeUndefined();
  });

  it("are re-created when renamed and updated when repriced", () => {
    const saved = savedForm();
    const form = savedForm();
    form.tickets = form.tickets.map((row) => ({ ...row, price: 16 }));
    expect(ticketChanges(saved, form).changed).toHaveLength(1);
    form.tickets = form.tickets.map((row) => ({ ...row, name: "Early" }));
    expect(ticketChanges(saved, form)).toMatchObject({ created: [{}], changed: [], removed: [{}] });
    expect(changeImpact(saved, form)).toMatchObject({ isMoved: false, withdrawn: [{ sold: 10 }] });
  });
});

describe("publishing", () => {
  it("requires a poster, a title, a future date, a venue and valid ticket types", () => {
    const empty = toForm({}, [], ZONE);
    expect(unmetRequirements(empty, false, "2030-01-01T00:00:00Z")).toHaveLength(4);
    expect(unmetRequirements(savedForm(), true, "2030-01-01T00:00:00Z")).toEqual([]);
    expect(unmetRequirements(savedForm(), true, "2030-07-01T00:00:00Z")).toEqual(["date"]);
    const incomplete = { ...savedForm(), tickets: [ticket({ price: null })] };
    expect(unmetRequirements(incomplete, true, "2030-01-01T00:00:00Z")).toEqual(["tickets"]);
  });
});

describe("a duplicate", () => {
  const type = {
    ...TYPE,
    saleStart: "2030-05-01T10:00:00Z",
    saleEnd: "2030-06-01T22:00:00Z",
    phases: [{ until: "2030-05-31T10:00:00Z", price: 10, totalPrice: 10 }],
  };
  const original = toForm(EVENT, [type], ZONE);

  it("keeps all fields and the local times across a daylight saving change", () => {
    expect(eventBody(duplicateForm(original, "2030-10-28"), "DRAFT")).toMatchObject({
      ...EVENT,
      date: "2030-11-02T21:00:00",
      endDate: "2030-11-03T04:00:00",
    });
  });

  it("moves its sale start with a new date only until it is published", () => {
    const moved = (isDraft: boolean) =>
      original.tickets.map((row) =>
        rescheduleTicket(row, "2030-06-01T22:00", "2030-11-09T22:00", isDraft),
      );
    expect(moved(true)).toMatchObject([{ saleStart: "2030-10-09T12:00" }]);
    expect(moved(false)).toMatchObject([{ saleStart: "2030-05-01T12:00" }]);
  });
});

describe("the duration of an event in Rome", () => {
  it.each([
    ["2026-12-23", "22:00", "2027-01-06", "22:00", undefined],
    ["2026-12-23", "22:00", "2027-01-06", "22:01", "end"],
    ["2027-03-28", "02:30", "", "03:30", "end"],
  ])("from %s %s to %s %s gives the validation error %s", (day, start, endDay, end, problem) => {
    expect(validateSchedule({ ...toSchedule({}, "Europe/Rome"), day, start, endDay, end })).toBe(
      problem,
    );
  });
});

it.each(["2030-05-31T21:59:59Z", "2030-10-27T01:30:00Z"])(
  "preserves the exact sale end %s until the field is edited",
  (saleEnd) => {
    const when = toSchedule(EVENT, ZONE);
    const ticket = toTicketFields({ ...TYPE, saleEnd }, when);
    expect(ticketBody({ ...ticket, quantity: 7 }, when, "EUR").saleEnd).toBe(saleEnd);
    const retyped = { ...ticket, saleEnd: "2030-05-30T12:00" };
    expect(ticketBody(retyped, when, "EUR").saleEnd).toBe("2030-05-30T10:00:00Z");
  },
);

describe("a hidden ticket type with a quantity phase", () => {
  const phase = { until: "9999-07-01T00:00:00Z", quantity: 50, price: 10, totalPrice: 10 };
  const type = { ...TYPE, isHidden: true, phases: [phase] };
  const form = toForm(EVENT, [type], ZONE);
  const bodies = ({ tickets, when }: Form) => tickets.map((row) => ticketBody(row, when, "EUR"));

  it("keeps both when it moves to another date", () => {
    const tickets = form.tickets.map((row) =>
      rescheduleTicket(row, "2030-06-01T22:00", "2030-11-02T22:00", true),
    );
    expect(bodies({ ...form, tickets })).toMatchObject([
      { isHidden: true, phases: [{ until: undefined, quantity: 50, price: 10 }] },
    ]);
  });

  it("keeps both when a backup without these fields is restored", () => {
    const oldTickets = savedForm().tickets.map((row) => ({ ...row, isHidden: undefined }));
    const base: Form = JSON.parse(JSON.stringify({ ...savedForm(), tickets: oldTickets }));
    const edited = { ...base, tickets: base.tickets.map((row) => ({ ...row, quantity: 70 })) };
    expect(bodies(restoreBackup(form, base, edited))).toMatchObject([
      { quantity: 70, isHidden: true, phases: [{ quantity: 50 }] },
    ]);
  });

  it("does not count withheld tickets as sold", () => {
    const counts = { soldQuantity: 30, heldQuantity: 2, withheldQuantity: 20 };
    expect(toTicketFields({ ...type, ...counts }, form.when).sold).toBe(8);
  });
});

it.each([
  [[{ quantity: 50 }, { until: "2030-05-01T12:00" }, { quantity: 80 }], undefined],
  [[{ quantity: 50 }, { until: "2030-05-01T12:00" }, { quantity: 50 }], "phases"],
  [[{ until: "2030-05-02T12:00" }, { quantity: 5 }, { until: "2030-05-01T12:00" }], "phases"],
  [[{ until: "2030-05-01T12:00", quantity: 0 }], "phases"],
  [[{}], "phases"],
])("price phases that end at %j give the validation error %s", (ends, problem) => {
  const phases = ends.map((end) => ({ until: "", price: 10, ...end }));
  expect(validateTicket({ ...newTicket("Early"), price: 20, phases }, [])).toBe(problem);
});
