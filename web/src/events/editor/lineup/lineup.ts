/** The form model for an event's line-up. */
import type { components } from "@/api/types/events";

type Act = components["schemas"]["Act"];
export type ActFields = Record<keyof Act, string>;

export function toActFields({ name, startTime, endTime, stage }: Act): ActFields {
  return { name, startTime: startTime ?? "", endTime: endTime ?? "", stage: stage ?? "" };
}

export function actBody({ name, startTime, endTime, stage }: ActFields): Act {
  return {
    name: name.trim(),
    startTime: startTime || undefined,
    endTime: endTime || undefined,
    stage: stage.trim() || undefined,
  };
}

export function hasName({ name }: ActFields): boolean {
  return name.trim() !== "";
}
