/** Requests for the organization's webhook endpoints and their logs. */
import { useInfiniteQuery, useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";
import type { components } from "@/api/types/ticketing";
import { organizerId } from "@/teams/acting";

export type Webhook = components["schemas"]["WebhookView"];
export type WebhookInput = components["schemas"]["WebhookInput"];
export type Delivery = components["schemas"]["WebhookDeliveryView"];

const WEBHOOKS = "/organizations/{organization_id}/webhooks";
const WEBHOOK = `${WEBHOOKS}/{webhook_id}`;

const organizationPath = () => ({ organization_id: organizerId.value });
const pathOf = ({ id }: Webhook) => ({ ...organizationPath(), webhook_id: id });

export function useWebhooks() {
  return useQuery({
    key: () => ["ticketing", "webhooks", organizerId.value],
    query: () => body(ticketing.GET(WEBHOOKS, { params: { path: organizationPath() } })),
    staleTime: 0,
  });
}

export const deliveriesKey = ({ id }: Webhook) => ["ticketing", "webhook deliveries", id];

export function useDeliveries(webhook: Webhook, onlyFailed: () => boolean) {
  return useInfiniteQuery({
    key: () => [...deliveriesKey(webhook), onlyFailed()],
    query: ({ pageParam }) => {
      const deliveryStatus = onlyFailed() ? ("failed" as const) : undefined;
      const query = { cursor: pageParam || undefined, deliveryStatus };
      const params = { path: pathOf(webhook), query };
      return body(ticketing.GET(`${WEBHOOK}/deliveries`, { params }));
    },
    initialPageParam: "",
    getNextPageParam: (page) => page.nextCursor ?? null,
    staleTime: 0,
  });
}

/** Updates an endpoint, or creates one. Only a new endpoint has a `secret`. */
export function saveWebhook(webhook: Webhook | undefined, input: WebhookInput): Promise<Webhook> {
  return webhook
    ? body(ticketing.PUT(WEBHOOK, { params: { path: pathOf(webhook) }, body: input }))
    : body(ticketing.POST(WEBHOOKS, { params: { path: organizationPath() }, body: input }));
}

export function deleteWebhook(webhook: Webhook) {
  return body(ticketing.DELETE(WEBHOOK, { params: { path: pathOf(webhook) } }));
}

export function rotateSecret(webhook: Webhook, overlapHours: number) {
  const params = { path: pathOf(webhook) };
  return body(ticketing.POST(`${WEBHOOK}/secret`, { params, body: { overlapHours } }));
}

export function sendTest(webhook: Webhook) {
  return body(ticketing.POST(`${WEBHOOK}/test`, { params: { path: pathOf(webhook) } }));
}

export function replay(webhook: Webhook, { id }: Delivery) {
  const params = { path: { ...pathOf(webhook), delivery_id: id } };
  return body(ticketing.POST(`${WEBHOOK}/deliveries/{delivery_id}/replay`, { params }));
}

export function replayFailed(webhook: Webhook) {
  return body(ticketing.POST(`${WEBHOOK}/replay`, { params: { path: pathOf(webhook) } }));
}
