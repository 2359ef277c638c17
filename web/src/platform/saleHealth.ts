/** Queries the sale health report, which only platform administrators may read. */
import { useQuery } from "@pinia/colada";
import { fetchJson } from "@/api/client";
import type { Values } from "@/platform/graph";

export type State = "red" | "amber" | "green" | "unknown";
export type Reason =
  | "miscounted"
  | "failing"
  | "beginning"
  | "slow"
  | "troubled"
  | "recovered"
  | "notWatched"
  | "silent"
  | "unseen"
  | "unverified"
  | "selling"
  | "quiet";
export type GraphName = "holds" | "sales" | "payments" | "stock" | "door";

export interface Alert {
  name: string;
  summary: string;
  severity: "critical" | "warning";
  isFiring: boolean;
  hasRecovered: boolean;
  since: string;
  page: string;
}

export interface SaleHealth {
  state: State;
  reason: Reason;
  checkedAt: string;
  alerts: Alert[];
  graphs: Partial<Record<GraphName, Values>>;
  stepSeconds: number;
  consoles: Record<string, string>;
}

export function useSaleHealth() {
  return useQuery({
    key: ["platform", "tonight"],
    query: () => fetchJson<SaleHealth>("/tonight.json"),
  });
}
