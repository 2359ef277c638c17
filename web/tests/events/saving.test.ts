import { beforeEach, expect, it, vi } from "vitest";
import { effectScope, ref } from "vue";

vi.mock("@/users/session", () => ({ userId: { value: "me" } }));
vi.mock("@/events/editor/saving/backup", () => ({
  loadBackup: () => null,
  saveBackup() {},
  deleteBackup() {},
}));
vi.mock("@/events/queries", () => ({ fetchEvent: vi.fn(async () => EVENT) }));
vi.mock("@/kit/language", () => ({ t: String }));
vi.mock("@/kit/pictures", () => ({}));
vi.mock("@/events/editor/saving/requests", () => ({
  updateEvent: vi.fn(),
  saveTicketTypes: vi.fn(),
  saveRefundPolicy: vi.fn(),
  fetchTicketTypes: vi.fn(),
}));
vi.mock("@pinia/colada", () => ({
  useMutation: ({ mutation }: { mutation: unknown }) => ({
    mutateAsync: mutation,
    isLoading: ref(false),
  }),
  useQueryCache: () => ({ invalidateQueries() {} }),
}));

import { ApiError } from "@/api/errors";
import { useSaving, type Saving } from "@/events/editor/saving/saving";
import {
  updateEvent,
  saveRefundPolicy,
  saveTicketTypes,
  fetchTicketTypes,
} from "@/events/editor/saving/requests";
import { newTicket } from "@/events/editor/tickets/tickets";
import { fetchEvent, type Event } from "@/events/queries";

const EVENT = {
  eventId: "1",
  status: "PUBLISHED" as const,
  title: "Luna",
  timeZone: "Europe/Rome",
};
const TYPE = {
  id: "standard",
  eventId: "1",
  type: "Standard",
  price: 15,
  basePrice: 15,
  lastPrice: 15,
  lastTotalPrice: 15,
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

beforeEach(() => {
  vi.stubGlobal("window", new EventTarget());
  vi.mocked(fetchTicketTypes).mockResolvedValue([TYPE]);
});

function openEditor(): Saving {
  return effectScope().run(() => useSaving({ event: EVENT, types: [TYPE] })) as Saving;
}

/** Returns an editor whose new title was saved, and whose new ticket type was not. */
async function partlySavedEditor(): Promise<Saving> {
  const saving = openEditor();
  saving.form.title = "Luna Nuova";
  saving.form.tickets.push({ ...newTicket("Early"), price: 10 });
  vi.mocked(saveTicketTypes).mockRejectedValueOnce(new Error("no connection"));
  expect(await saving.save()).toBe(false);
  return saving;
}

it("preserves ticket types added or changed elsewhere when retrying a save", async () => {
  const saving = await partlySavedEditor();
  const repriced = { ...TYPE, price: 20, lastPrice: 20 };
  vi.mocked(fetchTicketTypes).mockResolvedValue([repriced, { ...TYPE, id: "vip", type: "VIP" }]);
  expect(await saving.save()).toBe(true);
  const changes = vi.mocked(saveTicketTypes).mock.lastCall?.[1];
  expect(changes).toMatchObject({ created: [{ name: "Early" }], changed: [], removed: [] });
  expect(saving.state.value).toBe("saved");
});

it("keeps a price that was raised elsewhere when the quantity is changed here", async () => {
  const saving = staleEditor({ ...TYPE, price: 25, lastPrice: 25 });
  await saving.save();
  expect(vi.mocked(saveTicketTypes).mock.lastCall?.[1].changed).toMatchObject([
    { price: 25, quantity: 200 },
  ]);
  expect(saving.state.value).toBe("saved");
});

it.each([
  [10, ["early"]],
  [12, []],
])(
  "deletes a ticket type priced %d only if this editor's unconfirmed save created it",
  async (lastPrice, removed) => {
    const saving = await partlySavedEditor();
    saving.form.tickets.pop();
    vi.mocked(fetchTicketTypes).mockResolvedValue([
      TYPE,
      { ...TYPE, id: "early", type: "Early", lastPrice },
    ]);
    await saving.save();
    expect(vi.mocked(saveTicketTypes).mock.lastCall?.[1].removed.map(({ id }) => id)).toEqual(
      removed,
    );
  },
);

it("records the event fields as saved when saving ticket types fails", async () => {
  expect((await partlySavedEditor()).saved.value.title).toBe("Luna Nuova");
});

it("removes a collaborator that an unconfirmed save added", async () => {
  const saving = openEditor();
  saving.form.collaborators = ["other"];
  vi.mocked(updateEvent).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  saving.form.collaborators = [];
  vi.mocked(fetchEvent).mockResolvedValueOnce({ ...EVENT, collaboratorIds: ["other"] } as Event);
  await saving.save();
  expect(vi.mocked(updateEvent).mock.lastCall?.[1].collaborators).toEqual([]);
});

it.each([
  [2, "EUR"],
  [15, "CZK"],
])("reverts a price of %d %s that an unconfirmed save stored", async (price, currency) => {
  const saving = openEditor();
  Object.assign(saving.form.tickets[0] ?? {}, { price });
  saving.form.currency = currency;
  vi.mocked(saveTicketTypes).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  Object.assign(saving.form, JSON.parse(JSON.stringify(saving.saved.value)));
  vi.mocked(fetchTicketTypes).mockResolvedValue([{ ...TYPE, price, lastPrice: price, currency }]);
  await saving.save();
  const [, changes, sent] = vi.mocked(saveTicketTypes).mock.lastCall ?? [];
  expect([changes?.changed, sent?.currency]).toMatchObject([[{ price: 15 }], "EUR"]);
});

it("preserves remote changes when the user reverts an edit that was never stored", async () => {
  const saving = openEditor();
  saving.form.title = "Luna Nuova";
  Object.assign(saving.form.tickets[0] ?? {}, { price: 2 });
  vi.mocked(updateEvent).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  saving.form.title = EVENT.title;
  vi.mocked(fetchEvent).mockResolvedValueOnce({ ...EVENT, title: "Sole" } as Event);
  vi.mocked(saveTicketTypes).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  expect(saving.form.title).toBe("Sole");
  Object.assign(saving.form.tickets[0] ?? {}, { price: TYPE.price });
  vi.mocked(fetchTicketTypes).mockResolvedValue([]);
  await saving.save();
  expect(vi.mocked(saveTicketTypes).mock.lastCall?.[1].created).toEqual([]);
});

/** Returns an editor with an edited quantity, and mocks the server to return `stored`. */
function staleEditor(...stored: (typeof TYPE)[]): Saving {
  const saving = openEditor();
  Object.assign(saving.form.tickets[0] ?? {}, { quantity: 200 });
  vi.mocked(fetchTicketTypes).mockResolvedValue(stored);
  return saving;
}

it("does not overwrite a ticket type with the same name that was created elsewhere", async () => {
  const saving = staleEditor(TYPE, { ...TYPE, id: "vip", type: "VIP" });
  saving.form.tickets.push({ ...newTicket("Vip"), price: 5 });
  await saving.save();
  expect(vi.mocked(saveTicketTypes).mock.lastCall?.[1]).toMatchObject({
    changed: [{ id: TYPE.id }],
    removed: [],
  });
});

it("adopts a remotely changed price together with its currency", async () => {
  await staleEditor({ ...TYPE, lastPrice: 250, currency: "CZK" }).save();
  expect(vi.mocked(saveTicketTypes).mock.lastCall?.[2]).toMatchObject({
    currency: "CZK",
    tickets: [{ price: 250 }],
  });
});

it("does not re-create a ticket type that was deleted elsewhere", async () => {
  await staleEditor().save();
  expect(vi.mocked(saveTicketTypes).mock.lastCall?.[1].created).toEqual([]);
});

it("stays unsaved when the retry of an unconfirmed save is rate limited", async () => {
  const saving = openEditor();
  saving.form.title = "Luna Nuova";
  for (const status of [0, 429]) {
    vi.mocked(updateEvent).mockRejectedValueOnce(new ApiError(status, ""));
    await saving.save();
  }
  saving.form.title = EVENT.title;
  expect(saving.isFullySaved.value).toBe(false);
});

it("treats a field reverted after an unconfirmed save as unsaved", async () => {
  const saving = openEditor();
  saving.form.title = "Luna Nuova";
  vi.mocked(updateEvent).mockRejectedValueOnce(new Error("no connection"));
  await saving.save();
  saving.form.title = EVENT.title;
  expect(saving.isFullySaved.value).toBe(false);
  await saving.save();
  expect(saving.isFullySaved.value).toBe(true);
});

it("merges local and remote changes to the schedule and the collaborators", async () => {
  const event = { ...EVENT, date: "2030-06-07T20:00:00", collaboratorIds: ["gone", "stays"] };
  const saving = effectScope().run(() => useSaving({ event, types: [TYPE] })) as Saving;
  saving.form.when.end = "04:00";
  saving.form.collaborators = [...saving.form.collaborators, "new"];
  const moved = { ...event, date: "2030-06-08T20:00:00", collaboratorIds: ["stays", "theirs"] };
  vi.mocked(fetchEvent).mockResolvedValueOnce(moved as Event);
  await saving.save();
  expect(vi.mocked(updateEvent).mock.lastCall?.[1]).toMatchObject({
    when: { day: "2030-06-08", end: "04:00" },
    collaborators: ["stays", "new", "theirs"],
  });
  expect(saving.state.value).toBe("saved");
});

it("keeps an end date that was saved before the end time was entered", async () => {
  const event = { ...EVENT, date: "2030-06-07T20:00:00" };
  const saving = effectScope().run(() => useSaving({ event, types: [TYPE] })) as Saving;
  for (const edited of [{ endDay: "2030-06-09" }, { end: "23:00" }]) {
    Object.assign(saving.form.when, edited);
    vi.mocked(fetchEvent).mockResolvedValueOnce(event as Event);
    await saving.save();
  }
  expect(vi.mocked(updateEvent).mock.lastCall?.[1].when.endDay).toBe("2030-06-09");
});

it("keeps paid tickets and the refund policy until the payout account is active", async () => {
  const saving = openEditor();
  const tiers = [{ hoursBefore: 24, percent: 100 }];
  saving.form.tickets.push({ ...newTicket("Early"), price: 10 });
  saving.form.refundPolicy = tiers;
  const conflict = new ApiError(409, "", "price", "payout-account-required");
  vi.mocked(saveTicketTypes).mockRejectedValueOnce(conflict);
  expect(await saving.save()).toBe(false);
  expect(await saving.save()).toBe(true);
  expect(vi.mocked(saveTicketTypes).mock.lastCall?.[1].created).toMatchObject([{ name: "Early" }]);
  expect(saveRefundPolicy).toHaveBeenLastCalledWith("1", tiers);
});

it("sends a reverted refund policy if the response to its change was lost", async () => {
  const saving = openEditor();
  saving.form.refundPolicy = [{ hoursBefore: 24, percent: 100 }];
  vi.mocked(saveRefundPolicy).mockRejectedValueOnce(new ApiError(0, "no connection"));
  await saving.save();
  saving.form.refundPolicy = [];
  await saving.save();
  expect(saveRefundPolicy).toHaveBeenLastCalledWith("1", []);
});
