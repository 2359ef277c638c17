/** Names the device behind a session. */

// In order of precedence, because a User-Agent also names the products that it imitates.
const BROWSERS = {
  Edge: /Edg\w*\//,
  Opera: /OPR\//,
  "Samsung Internet": /SamsungBrowser/,
  Firefox: /Firefox|FxiOS/,
  Chrome: /Chrome|CriOS/,
  Safari: /Safari/,
};
const SYSTEMS = {
  iPhone: /iPhone/,
  iPad: /iPad/,
  Android: /Android/,
  Windows: /Windows/,
  ChromeOS: /CrOS/,
  macOS: /Macintosh/,
  Linux: /Linux/,
};

/** Returns a name such as "Safari · iPhone", or an empty string for an unknown User-Agent. */
export function deviceName(userAgent: string): string {
  return [BROWSERS, SYSTEMS]
    .map((patterns) => Object.entries(patterns).find(([, pattern]) => pattern.test(userAgent))?.[0])
    .filter(Boolean)
    .join(" · ");
}
