/** Tags in the reader's language; services know them by their English names. */
import { tOr } from "@/kit/language";

export function tagName(tag: string): string {
  return tOr(`tag.${tag}`, tag);
}
