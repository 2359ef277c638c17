import { createSSRApp, ref } from "vue";
import { renderToString } from "vue/server-renderer";
import { expect, it, vi } from "vitest";

const status = vi.hoisted(() => ({ isAvailable: true }));
vi.mock("@pinia/colada", () => ({
  useQuery: () => ({ data: ref(status) }),
  useMutation: () => ({ error: ref(null), isLoading: ref(false) }),
}));
vi.mock("@/users/session", () => ({ userId: { value: "me" } }));
vi.mock("@/api/client", () => ({}));
vi.mock("@/kit/language", () => ({ t: (key: string) => key, language: { value: "en" } }));

import SaleAlert from "@/ticketing/audience/SaleAlert.vue";

it.each([true, false])("offers a sale alert only if the site sends email: %s", async (sends) => {
  status.isAvailable = sends;
  const html = await renderToString(createSSRApp(SaleAlert, { eventId: "night" }));
  expect(html.includes("saleAlert.request")).toBe(sends);
});
