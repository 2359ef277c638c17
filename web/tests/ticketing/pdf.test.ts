import { expect, it, vi } from "vitest";
import { body } from "@/api/client";
import { ApiError } from "@/api/errors";
import { fetchTicketsPdf } from "@/ticketing/tickets/pdf";
import type { Ticket } from "@/ticketing/types";

vi.mock("@/api/client", () => ({ body: vi.fn(), ticketing: { GET: vi.fn() } }));
vi.mock("@/users/session", () => ({ userId: { value: "anna" } }));
vi.mock("@/kit/userStorage", () => {
  const items = new Map();
  return { getUserItem: items.get.bind(items), setUserItem: items.set.bind(items) };
});

it("uses the cached PDF offline, unless it contains a replaced code", async () => {
  const fetchPdf = (generation: number) => fetchTicketsPdf("event", [{ generation } as Ticket]);
  vi.mocked(body)
    .mockResolvedValueOnce(new Blob(["PDF"]))
    .mockRejectedValue(new ApiError(0, "offline"));
  await fetchPdf(0);
  expect(await (await fetchPdf(0)).text()).toBe("PDF");
  await expect(fetchPdf(1)).rejects.toBeInstanceOf(ApiError);
});

it("does not use a cached PDF that contains a listed or transferred ticket", async () => {
  const kept = { id: "kept", generation: 0 } as Ticket;
  const given = { id: "given", generation: 0 } as Ticket;
  vi.mocked(body)
    .mockResolvedValueOnce(new Blob(["PDF"]))
    .mockRejectedValue(new ApiError(0, "offline"));
  await fetchTicketsPdf("event", [kept, given]);
  for (const tickets of [[kept], [kept, { ...given, resaleStatus: "listed" as const }]])
    await expect(fetchTicketsPdf("event", tickets)).rejects.toBeInstanceOf(ApiError);
});
