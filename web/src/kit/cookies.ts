/** Stores display preferences in cookies, so that the server can apply them to the initial HTML. */
const ONE_YEAR_SECONDS = 31_536_000;

export function setCookie(name: string, value: string): void {
  try {
    document.cookie = `${name}=${value}; path=/; max-age=${ONE_YEAR_SECONDS}; samesite=lax`;
  } catch {
    // A sandboxed frame denies cookies. The preference then lasts until the page closes.
  }
}

/** Returns a cookie's value, or `undefined` if the cookie is not set. */
export function getCookie(name: string): string | undefined {
  try {
    return new RegExp(`\\b${name}=([\\w-]+)`).exec(document.cookie)?.[1];
  } catch {
    return undefined;
  }
}
