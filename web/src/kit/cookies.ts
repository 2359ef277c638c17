/** Stores display preferences in cookies, so that the server can apply them to the initial HTML. */
const ONE_YEAR_SECONDS = 31_536_000;

export function setCookie(name: string, value: string): void {
  document.cookie = `${name}=${value}; path=/; max-age=${ONE_YEAR_SECONDS}; samesite=lax`;
}

/** Returns a cookie's value, or `undefined` if the cookie is not set. */
export function getCookie(name: string): string | undefined {
  return new RegExp(`\\b${name}=([\\w-]+)`).exec(document.cookie)?.[1];
}
