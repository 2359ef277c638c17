import { configureApi, type ApiContext } from "@/api/context";

/** Configures the API layer for a visitor, with the given changes. */
export function configureTestApi(changes: Partial<ApiContext> = {}): void {
  configureApi({
    userId: { value: "" },
    mayBeSignedIn: () => false,
    accessToken: async () => "",
    refreshAccessToken: async () => "",
    sendForTeam: (request, send) => send(request),
    sendWithStepUp: (request, send) => send(request),
    showSaveError: () => undefined,
    ...changes,
  });
}
