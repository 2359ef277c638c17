/** What the API layer needs from features, which it must not import. main.ts passes it in. */

type Send = (request: Request) => Promise<Response>;
type Middleware = (request: Request, send: Send) => Promise<Response>;

export interface ApiContext {
  /** The signed-in user's ID, or an empty string for a visitor. */
  userId: { readonly value: string };
  /** Returns whether a user is signed in, or may be once the session is restored. */
  mayBeSignedIn: () => boolean;
  /** Returns an access token, or an empty string if there is none. */
  accessToken: () => Promise<string>;
  /** Returns a new access token, or an empty string if the server does not issue one. */
  refreshAccessToken: () => Promise<string>;
  /** Sends a request with `send`, for an organization if the page acts for one. */
  sendForTeam: Middleware;
  /** Sends a request with `send`, and again after the user has confirmed their identity. */
  sendWithStepUp: Middleware;
  /** Shows why an optimistic update was rolled back. */
  showSaveError: (error: unknown) => void;
}

let context: ApiContext | undefined;

/** Sets the context. Call it once at startup, before the first request. */
export function configureApi(newContext: ApiContext): void {
  context = newContext;
}

/**
 * Returns the context.
 * @throws {Error} if `configureApi` has not been called.
 */
export function apiContext(): ApiContext {
  if (!context) throw new Error("the API was used before configureApi was called");
  return context;
}
