import { beforeEach, expect, it, vi } from "vitest";
import { effectScope, ref } from "vue";

vi.mock("@/users/session", () => ({ userId: { value: "me" } }));
vi.mock("@/events/editor/saving/backup", () => ({ kept: () => null, keep() {}, forget() {} }));
vi.mock("@/events/queries", () => ({ eventOf: vi.fn(async () => EVENT) }));
vi.mock("@/kit/language", () => ({ t: String }));
vi.mock("@/kit/pictures", () => ({}));
vi.mock("@/events/editor/saving/store", () => ({
  changeEvent: vi.fn(),
  changeTickets: vi.fn(),
  readTickets: vi.fn(),
}));
vi.mock("@pinia/colada", () => ({
  useMutation: ({ mutation }: { mutation: unknown }) => ({
    mutateAsync: mutation,
    isLoading: ref(false),
  }),
  useQueryCache: () => ({ invalidateQueries() {} }),
}));

import { Failure } from "@/api/failure";
import { useSaving, type Saving } from "@/events/editor/saving/saving";
import { changeEvent, changeTickets, readTickets } from "@/events/editor/saving/store";
import { newTicket } from "@/events/editor/tickets/tickets";
import { eventOf, type Event } from "@/events/queries";

const EVENT = { eventId: "1", status: "PUBLISHED", title: "Luna", timeZone: "Europe/Rome" };
const TYPE = {
  id: "standard",
  eventId: "1",
  type: "Standard",
  price: 15,
  lastPrice: 15,
  currency: "EUR",
  availableQuantity: 90,
  soldQuantity: 10,
  heldQuantity: 0,
  totalQuantity: 100,
  isSoldOut: false,
  phases: [],
};

beforeEach(() => {
  vi.stubGlobal("window", new EventTarget());
  vi.mocked(readTickets).mockResolvedValue([TYPE]);
});

function opened(): Saving {
  return effectScope().run(() => useSaving({ event: EVENT, types: [TYPE] })) as Saving;
}

/** Returns an editor whose new title was saved, and whose new ticket type was not. */
async function halfSaved(): Promise<Saving> {
  const saving = opened();
  saving.form.title = "Luna Nuova";
  saving.form.tickets.push({ ...newTicket("Early"), price: 10 });
  vi.mocked(changeTickets).mockRejectedValueOnce(new Error("no connection"));
  expect(await saving.save()).toBe(false);
  return saving;
}

it("leaves alone, on a second try, what was added or changed elsewhere", async () => {
  const saving = await halfSaved();
  const dearer = { ...TYPE, price: 20, lastPrice: 20 };
  vi.mocked(readTickets).mockResolvedValue([dearer, { ...TYPE, id: "vip", type: "VIP" }]);
  expect(await saving.save()).toBe(true);
  const changes = vi.mocked(changeTickets).mock.lastCall?.[1];
  expect(changes).toMatchObject({ made: [{ name: "Early" }], changed: [], removed: [] });
  expect(saving.state.value).toBe("saved");
});

it("keeps a price that was raised elsewhere when the quantity is changed here", async () => {
  const saving = stale({ ...TYPE, price: 25, lastPrice: 25 });
  await saving.save();
  expect(vi.mocked(changeTickets).mock.lastCall?.[1].changed).toMatchObject([
    { price: 25, quantity: 200 },
  ]);
  expect(saving.state.value).toBe("saved");
});

it.each([
  [10, ["early"]],
  [12, []],
])("withdraws a type at %d only if its own unanswered save made it", async (lastPrice, removed) => {
  const saving = await halfSaved();
  saving.form.tickets.pop();
  vi.mocked(readTickets).mockResolvedValue([
    TYPE,
    { ...TYPE, id: "early", type: "Early", lastPrice },
  ]);
  await saving.save();
  expect(vi.mocked(changeTickets).mock.lastCall?.[1].removed.map(({ id }) => id)).toEqual(removed);
});

it("knows that the event was changed although its tickets were not", async () => {
  expect((await halfSaved()).saved.value.title).toBe("Luna Nuova");
});

it("takes a collaborator out again whose saving got no answer", async () => {
  const saving = opened();
  saving.form.collaborators = ["other"];
  vi.mocked(changeEvent).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  saving.form.collaborators = [];
  vi.mocked(eventOf).mockResolvedValueOnce({ ...EVENT, collaboratorIds: ["other"] } as Event);
  await saving.save();
  expect(vi.mocked(changeEvent).mock.lastCall?.[1].collaborators).toEqual([]);
});

it.each([
  [2, "EUR"],
  [15, "CZK"],
])("sets back a price of %d %s whose saving got no answer", async (price, currency) => {
  const saving = opened();
  Object.assign(saving.form.tickets[0] ?? {}, { price });
  saving.form.currency = currency;
  vi.mocked(changeTickets).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  Object.assign(saving.form, JSON.parse(JSON.stringify(saving.saved.value)));
  vi.mocked(readTickets).mockResolvedValue([{ ...TYPE, price, lastPrice: price, currency }]);
  await saving.save();
  const [, changes, sent] = vi.mocked(changeTickets).mock.lastCall ?? [];
  expect([changes?.changed, sent?.currency]).toMatchObject([[{ price: 15 }], "EUR"]);
});

it("keeps a colleague's changes where what is set back had never arrived", async () => {
  const saving = opened();
  saving.form.title = "Luna Nuova";
  Object.assign(saving.form.tickets[0] ?? {}, { price: 2 });
  vi.mocked(changeEvent).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  saving.form.title = EVENT.title;
  vi.mocked(eventOf).mockResolvedValueOnce({ ...EVENT, title: "Sole" } as Event);
  vi.mocked(changeTickets).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  expect(saving.form.title).toBe("Sole");
  Object.assign(saving.form.tickets[0] ?? {}, { price: TYPE.price });
  vi.mocked(readTickets).mockResolvedValue([]);
  await saving.save();
  expect(vi.mocked(changeTickets).mock.lastCall?.[1].made).toEqual([]);
});

/** Returns an editor with a new quantity, while these types are stored. */
function stale(...stored: (typeof TYPE)[]): Saving {
  const saving = opened();
  Object.assign(saving.form.tickets[0] ?? {}, { quantity: 200 });
  vi.mocked(readTickets).mockResolvedValue(stored);
  return saving;
}

it("does not take a type that was made elsewhere for its own of a like name", async () => {
  const saving = stale(TYPE, { ...TYPE, id: "vip", type: "VIP" });
  saving.form.tickets.push({ ...newTicket("Vip"), price: 5 });
  await saving.save();
  expect(vi.mocked(changeTickets).mock.lastCall?.[1]).toMatchObject({
    changed: [{ id: TYPE.id }],
    removed: [],
  });
});

it("takes over a price with its currency", async () => {
  await stale({ ...TYPE, lastPrice: 250, currency: "CZK" }).save();
  expect(vi.mocked(changeTickets).mock.lastCall?.[2]).toMatchObject({
    currency: "CZK",
    tickets: [{ price: 250 }],
  });
});

it("does not sell again what was withdrawn elsewhere", async () => {
  await stale().save();
  expect(vi.mocked(changeTickets).mock.lastCall?.[1].made).toEqual([]);
});

it("stays in doubt of a save when the next one is turned away", async () => {
  const saving = opened();
  saving.form.title = "Luna Nuova";
  for (const status of [0, 429]) {
    vi.mocked(changeEvent).mockRejectedValueOnce(new Failure(status, ""));
    await saving.save();
  }
  saving.form.title = EVENT.title;
  expect(saving.isWhole.value).toBe(false);
});

it("does not count as saved what is typed back after a save without an answer", async () => {
  const saving = opened();
  saving.form.title = "Luna Nuova";
  vi.mocked(changeEvent).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  saving.form.title = EVENT.title;
  expect(saving.isWhole.value).toBe(false);
  await saving.save();
  expect(saving.isWhole.value).toBe(true);
});

it("keeps a day and a list that were changed elsewhere when others of their parts are", async () => {
  const event = { ...EVENT, date: "2030-06-07T20:00:00", collaboratorIds: ["gone", "stays"] };
  const saving = effectScope().run(() => useSaving({ event, types: [TYPE] })) as Saving;
  saving.form.when.end = "04:00";
  saving.form.collaborators = [...saving.form.collaborators, "new"];
  const moved = { ...event, date: "2030-06-08T20:00:00", collaboratorIds: ["stays", "theirs"] };
  vi.mocked(eventOf).mockResolvedValueOnce(moved as Event);
  await saving.save();
  expect(vi.mocked(changeEvent).mock.lastCall?.[1]).toMatchObject({
    when: { day: "2030-06-08", end: "04:00" },
    collaborators: ["stays", "new", "theirs"],
  });
  expect(saving.state.value).toBe("saved");
});

it("keeps an end day that was saved before its time was typed", async () => {
  const event = { ...EVENT, date: "2030-06-07T20:00:00" };
  const saving = effectScope().run(() => useSaving({ event, types: [TYPE] })) as Saving;
  for (const typed of [{ endDay: "2030-06-09" }, { end: "23:00" }]) {
    Object.assign(saving.form.when, typed);
    vi.mocked(eventOf).mockResolvedValueOnce(event as Event);
    await saving.save();
  }
  expect(vi.mocked(changeEvent).mock.lastCall?.[1].when.endDay).toBe("2030-06-09");
});
