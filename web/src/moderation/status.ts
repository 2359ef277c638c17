/** The measures and decisions in force against the signed-in user. */
import { useQuery } from "@pinia/colada";
import { body, users } from "@/api/client";
import { userId } from "@/users/session";

export function useModerationStatus() {
  return useQuery({
    key: () => ["moderation", "status", userId.value],
    query: () => body(users.GET("/moderation/status")),
    enabled: () => userId.value !== "",
  });
}

/** Returns which banner to show, if any. Only decisions about content can be dismissed. */
export function bannerKind(
  { measures, decisionIds }: { measures: string[]; decisionIds: string[] },
  dismissedIds: string[],
): "suspended" | "restricted" | "content" | undefined {
  if (measures.includes("suspend")) return "suspended";
  if (measures.length) return "restricted";
  return decisionIds.some((id) => !dismissedIds.includes(id)) ? "content" : undefined;
}
