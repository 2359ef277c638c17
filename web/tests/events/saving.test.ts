import { expect, it, vi } from "vitest";
import { effectScope, ref } from "vue";

vi.mock("@/users/session", () => ({ userId: { value: "me" } }));
vi.mock("@/events/editor/saving/backup", () => ({ kept: () => null, keep() {}, forget() {} }));
vi.mock("@/events/queries", () => ({ eventOf: async () => EVENT }));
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
vi.stubGlobal("window", new EventTarget());

import { useSaving, type Saving } from "@/events/editor/saving/saving";
import { changeTickets, readTickets } from "@/events/editor/saving/store";
import { newTicket } from "@/events/editor/tickets/tickets";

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

/** Returns an editor whose new title was saved, and whose new ticket type was not. */
async function halfSaved(): Promise<Saving> {
  const saving = effectScope().run(() => useSaving({ event: EVENT, types: [TYPE] })) as Saving;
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

it("knows that the event was changed although its tickets were not", async () => {
  expect((await halfSaved()).saved.value.title).toBe("Luna Nuova");
});
