import type { components } from "@/api/types/ticketing";

/** Returns when a price phase ends, or undefined if it ends only by quantity. */
export function phaseEnd({ until, quantity }: components["schemas"]["PhaseView"]) {
  return quantity && until.startsWith("9999") ? undefined : until;
}
