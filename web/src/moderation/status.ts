/** The measures and decisions in force against the signed-in user. */
import { useQuery } from "@pinia/colada";
import { computed } from "vue";
import { body, users } from "@/api/client";
import { acting } from "@/teams/acting";
import { userId } from "@/users/session";

export function useModerationStatus() {
  return useQuery({
    key: () => ["moderation", "status", userId.value],
    query: () => body(users.GET("/moderation/status")),
    enabled: () => userId.value !== "",
  });
}

/** Whether the organization that organizer pages show is suspended. */
export function useIsOrganizerSuspended() {
  const { data: status } = useModerationStatus();
  return computed(() =>
    Boolean(acting.value ? acting.value.isSuspended : status.value?.measures.includes("suspend")),
  );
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
