/** Router locations of reports. */

/** Returns the location of a receipt. The token is in the fragment, which servers never receive. */
export function reportRoute({ id, token }: { id: string; token: string }) {
  return { name: "report", params: { id }, hash: `#${token}` };
}
