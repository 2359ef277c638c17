/** Translates the reason why an event is recommended in the feed. */
import type { components } from "@/api/types/events";
import { tagName } from "@/events/tags";
import { t } from "@/kit/language";

export function reasonLabel({
  code,
  users,
  artists,
  tags,
  kilometres,
}: components["schemas"]["ReasonView"]): string {
  const name = users?.[0]?.name ?? "";
  const others = (users?.length ?? 1) - 1;
  switch (code) {
    case "FOLLOWED_ORGANIZATION":
      return t("reason.followed", { name });
    case "FOLLOWED_ARTIST":
      return t("reason.followed", { name: artists?.[0]?.name ?? "" });
    case "FRIENDS_GOING":
      return t("reason.friends", { name, others });
    case "LIKED_TAGS":
      return t("reason.tags", { tags: (tags ?? []).map(tagName).join(", ") });
    case "NEAR":
      return t("reason.near", { kilometres: kilometres ?? 0 });
    default:
      return t("reason.popular");
  }
}
