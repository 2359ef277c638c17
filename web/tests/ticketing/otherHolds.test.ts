import { createSSRApp, ref } from "vue";
import { renderToString } from "vue/server-renderer";
import { expect, it, vi } from "vitest";

interface Query {
  enabled: () => boolean;
  query: () => Promise<{ id: string }[]>;
}

const queries = vi.hoisted(() => [] as Query[]);
vi.mock("@pinia/colada", () => ({
  useQuery: (query: Query) => {
    queries.push(query);
    return { data: ref([]) };
  },
}));
vi.mock("@/users/session", () => ({ userId: { value: "me" } }));
vi.mock("@/kit/language", () => ({ t: (key: string) => key, language: { value: "en" } }));
vi.mock("@/ticketing/buying/purchase", () => ({ loadPurchase: () => null }));
vi.mock("@/ticketing/orders/orders", () => ({ useReleaseHold: () => ({}) }));
vi.mock("@/api/client", () => ({
  body: (response: unknown) => response,
  ticketing: {
    GET: () => ({
      items: [
        { id: "tickets", paymentUrl: "/pay" },
        { id: "table", paymentUrl: "/pay", table: {} },
      ],
    }),
  },
}));

import OtherHolds from "@/ticketing/buying/OtherHolds.vue";

it.each([
  ["tickets", [{ heldQuantity: 1 }]],
  ["table", undefined],
])("finds the unpaid order from another device: %s", async (id, types) => {
  await renderToString(createSSRApp(OtherHolds, { eventId: "night", types }));
  const query = queries.at(-1);
  expect(query?.enabled()).toBe(true);
  expect(await query?.query()).toMatchObject([{ id }]);
});
