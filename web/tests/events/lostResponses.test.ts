import { beforeEach, describe, expect, it, vi } from "vitest";
import { effectScope, nextTick, ref } from "vue";

vi.mock("@/users/session", () => ({ userId: { value: "me" }, onSignOut() {} }));
vi.mock("@/kit/language", () => ({ t: String }));
vi.mock("@/kit/pictures", () => ({}));
vi.mock("vue-router", () => ({ useRouter() {} }));
vi.mock("@/events/queries", () => ({
  eventOf: async (id: string) => drafts.find(({ eventId }) => eventId === id),
}));
vi.mock("@/api/client", () => ({
  body: (response: unknown) => response,
  events: {
    POST: async (_: string, { body, params }: Post) =>
      post(JSON.parse(body.event), params.header["Idempotency-Key"]),
    PUT: (_: string, { body }: Post) => body,
  },
  ticketing: { GET: async () => types },
}));
vi.mock("@pinia/colada", () => ({
  useMutation: ({ mutation }: { mutation: unknown }) => ({
    mutateAsync: mutation,
    isLoading: ref(false),
  }),
  useQueryCache: () => ({ invalidateQueries() {} }),
}));

import { Failure } from "@/api/failure";
import { useDuplicate } from "@/events/editor/actions/duplicate";
import { formOf } from "@/events/editor/form";
import { keep } from "@/events/editor/saving/backup";
import { useSaving, type Saving } from "@/events/editor/saving/saving";
import { changeEvent } from "@/events/editor/saving/store";
import type { Event } from "@/events/queries";

interface Post {
  body: { event: string };
  params: { header: Record<string, string> };
}

const EVENT = { eventId: "earlier", title: "Luna", timeZone: "Europe/Rome" } as Event;
const post = vi.fn(create);
let drafts: (Event & { key?: string })[];
let types: object[];

function create(event: Event, key?: string): Event {
  const earlier = key && drafts.find((one) => one.key === key);
  if (earlier) return earlier;
  const draft = { ...event, eventId: `${drafts.length + 1}`, key };
  drafts.push(draft);
  return draft;
}

function loseNext(part: "request" | "response"): void {
  post.mockImplementationOnce((event, key) => {
    if (part === "response") create(event, key);
    throw new Failure(0, "no connection");
  });
}

beforeEach(() => {
  drafts = [];
  types = [];
  vi.stubGlobal("window", Object.assign(new EventTarget(), { setTimeout() {} }));
  for (const name of ["localStorage", "sessionStorage"]) {
    const items = new Map<string, string>();
    vi.stubGlobal(name, {
      getItem: items.get.bind(items),
      setItem: items.set.bind(items),
      removeItem: items.delete.bind(items),
    });
  }
});

describe("a reloaded editor", () => {
  const opened = () => effectScope().run(() => useSaving({ event: {}, types: [] })) as Saving;

  it.each([
    ["goes on with the draft whose response was lost", {}, [], "1"],
    ["knows that draft without its empty fields", { location: { city: "Rimini" } }, [], "1"],
    ["leaves that draft alone once it was edited", { description: "Due sale" }, [], "2"],
    ["leaves that draft alone once it has tickets", {}, [{}], "2"],
    ["leaves it alone once it is published", { status: "PUBLISHED" }, [], "2"],
  ])("%s", async (_, edits, addedTypes, id) => {
    const first = opened();
    first.form.title = "Luna";
    first.form.place.city = "Rimini";
    loseNext("response");
    await first.save();
    first.form.title = "Luna Nuova";
    await nextTick();
    Object.assign(drafts[0] ?? {}, edits);
    types = addedTypes;
    const second = opened();
    expect(await second.save()).toBe(true);
    expect(second.id.value).toBe(id);
  });

  it("does not stay with an attempt that is refused", async () => {
    const editor = opened();
    const refuse = () => {
      throw new Failure(400, "title: no");
    };
    post.mockImplementationOnce(refuse).mockImplementationOnce(refuse);
    editor.form.title = "Luna";
    expect(await editor.save()).toBe(false);
    editor.form.title = "Luna Nuova";
    expect(await editor.save()).toBe(true);
    expect(drafts).toMatchObject([{ title: "Luna Nuova" }]);
  });

  it("saves a backup that tells of no attempt", async () => {
    keep("", { earlier: formOf({}, [], "UTC"), typed: formOf(EVENT, [], "UTC") });
    await opened().save();
    expect(drafts).toMatchObject([{ title: "Luna" }]);
  });
});

describe("duplicating again", () => {
  it("goes on with the draft whose response was lost, once, also after a reload", async () => {
    const { mutateAsync } = useDuplicate();
    loseNext("response");
    await expect(useDuplicate().mutateAsync(EVENT)).rejects.toThrow("no connection");
    expect([await mutateAsync(EVENT), await mutateAsync(EVENT)]).toEqual(["1", "2"]);
  });

  it("does not take a fresh original for its copy", async () => {
    const { mutateAsync } = useDuplicate();
    const original = create(EVENT);
    loseNext("request");
    await expect(mutateAsync(original)).rejects.toThrow("no connection");
    expect(await mutateAsync(original)).toBe("2");
  });
});

it.each([
  ["me", "2030-06-01T20:00:00", undefined],
  ["other", null, undefined],
  ["me", null, "Europe/Rome"],
])("saves an event of %s at %s that had no zone with %s", async (creatorId, date, timeZone) => {
  const stored = { eventId: "1", creatorId, date } as Event;
  const form = { ...formOf(stored, [], "Europe/Rome"), title: "Luna" };
  expect(await changeEvent(stored, form, "DRAFT")).toMatchObject({ title: "Luna", timeZone });
});
