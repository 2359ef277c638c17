import { beforeEach, describe, expect, it, vi } from "vitest";
import { effectScope, nextTick, ref } from "vue";

vi.mock("@/users/session", () => ({ userId: { value: "me" }, onSignOut() {} }));
vi.mock("@/kit/language", () => ({ t: String }));
vi.mock("@/kit/pictures", () => ({}));
vi.mock("vue-router", () => ({ useRouter() {} }));
vi.mock("@/events/queries", () => ({
  fetchEvent: async (id: string) => [EVENT, ...drafts].find(({ eventId }) => eventId === id),
}));
vi.mock("@/api/client", () => ({
  body: (response: unknown) => response,
  events: {
    POST: async (_: string, { body, params }: Post) =>
      post(JSON.parse(body.event), params.header["Idempotency-Key"]),
    PUT: (_: string, { body }: Post) => body,
  },
  ticketing: { GET: async () => types, PUT() {} },
}));
vi.mock("@pinia/colada", () => ({
  useMutation: ({ mutation }: { mutation: unknown }) => ({
    mutateAsync: mutation,
    isLoading: ref(false),
  }),
  useQueryCache: () => ({ invalidateQueries() {} }),
}));

import { ApiError } from "@/api/errors";
import { useDuplicate } from "@/events/editor/actions/duplicate";
import { toForm } from "@/events/editor/form";
import { saveBackup } from "@/events/editor/saving/backup";
import { useSaving, type Saving } from "@/events/editor/saving/saving";
import { updateEvent } from "@/events/editor/saving/requests";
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
  const existing = key && drafts.find((draft) => draft.key === key);
  if (existing) return existing;
  const draft = { ...event, eventId: `${drafts.length + 1}`, key };
  drafts.push(draft);
  return draft;
}

function loseNext(part: "request" | "response"): void {
  post.mockImplementationOnce((event, key) => {
    if (part === "response") create(event, key);
    throw new ApiError(0, "no connection");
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
  const openEditor = () => effectScope().run(() => useSaving({ event: {}, types: [] })) as Saving;

  it.each([
    ["reuses the draft whose create response was lost", {}, [], "1"],
    [
      "reuses the draft although the server dropped empty fields",
      { location: { city: "Rimini" } },
      [],
      "1",
    ],
    ["creates a new draft if the first draft was edited", { description: "Due sale" }, [], "2"],
    ["creates a new draft if the first draft has ticket types", {}, [{}], "2"],
    ["creates a new draft if the first draft was published", { status: "PUBLISHED" }, [], "2"],
  ])("%s", async (_, edits, addedTypes, id) => {
    const first = openEditor();
    first.form.title = "Luna";
    first.form.place.city = "Rimini";
    loseNext("response");
    await first.save();
    first.form.title = "Luna Nuova";
    await nextTick();
    Object.assign(drafts[0] ?? {}, edits);
    types = addedTypes;
    const second = openEditor();
    expect(await second.save()).toBe(true);
    expect(second.id.value).toBe(id);
  });

  it("starts a new create attempt after the server rejects one", async () => {
    const editor = openEditor();
    const reject = () => {
      throw new ApiError(400, "title: no");
    };
    post.mockImplementationOnce(reject).mockImplementationOnce(reject);
    editor.form.title = "Luna";
    expect(await editor.save()).toBe(false);
    editor.form.title = "Luna Nuova";
    expect(await editor.save()).toBe(true);
    expect(drafts).toMatchObject([{ title: "Luna Nuova" }]);
  });

  it("saves a backup that has no create attempt", async () => {
    saveBackup("", { base: toForm({}, [], "UTC"), edited: toForm(EVENT, [], "UTC") });
    await openEditor().save();
    expect(drafts).toMatchObject([{ title: "Luna" }]);
  });
});

describe("retrying a duplication", () => {
  it("reuses the copy whose response was lost exactly once, even after a reload", async () => {
    const { mutateAsync } = useDuplicate();
    loseNext("response");
    await expect(useDuplicate().mutateAsync(EVENT)).rejects.toThrow("no connection");
    expect([await mutateAsync(EVENT), await mutateAsync(EVENT)]).toEqual(["1", "2"]);
  });

  it("does not mistake a newly created original for its copy", async () => {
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
])(
  "saves a zoneless event with creator %s and date %s with time zone %s",
  async (creatorId, date, timeZone) => {
    const stored = { eventId: "1", creatorId, date } as Event;
    const form = { ...toForm(stored, [], "Europe/Rome"), title: "Luna" };
    expect(await updateEvent(stored, form, "DRAFT")).toMatchObject({ title: "Luna", timeZone });
  },
);
