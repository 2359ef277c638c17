/** Translates event tags, which the API identifies by their English names. */
import { tOr } from "@/kit/language";

export function tagName(tag: string): string {
  return tOr(`tag.${tag}`, tag);
}
