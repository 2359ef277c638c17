/** The public verification status of organizations. */
import { useQuery } from "@pinia/colada";
import { body, ticketing } from "@/api/client";

/** Queries the badge and the approved seller details. Disabled while the ID is empty. */
export function useVerification(organizationId: () => string) {
  return useQuery({
    key: () => ["ticketing", "verification", organizationId()],
    query: () => {
      const params = { path: { user_id: organizationId() } };
      return body(ticketing.GET("/organizations/{user_id}/verification", { params }));
    },
    enabled: () => organizationId() !== "",
    // A cached badge must not stay next to a name that has changed since.
    staleTime: 5_000,
  });
}
