/** The form model for an event's line-up. */
import type { components } from "@/api/types/events";

type Act = components["schemas"]["Act"];
export type ActFields = Record<keyof Act, string>;

export function toActFields({ name, startTime, endTime, stage, artistId }: Act): ActFields {
  return {
    name,
    startTime: startTime ?? "",
    endTime: endTime ?? "",
    stage: stage ?? "",
    artistId: artistId ?? "",
  };
}

export function actBody({ name, startTime, endTime, stage, artistId }: ActFields): Act {
  return {
    name: name.trim(),
    startTime: startTime || undefined,
    endTime: endTime || undefined,
    stage: stage.trim() || undefined,
    // An empty string removes a link, whereas omitting the field would keep it.
    artistId,
  };
}

export function hasName({ name }: ActFields): boolean {
  return name.trim() !== "";
}
