/** The signed-in user's authenticators, passkeys and recovery codes. */
import { useQuery } from "@pinia/colada";
import { body, users } from "@/api/client";
import { userId } from "@/users/session";

export const RECOVERY_CODES = "recovery-authn-codes";

export function useSecondFactors() {
  return useQuery({
    key: () => ["users", userId.value, "second-factors"],
    query: async () => (await body(users.GET("/security/second-factors"))).items,
    staleTime: 0,
  });
}
