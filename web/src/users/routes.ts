/** Router locations of profile pages. */

/** Returns the location of a user's profile, by handle if the user has one. */
export function userRoute(user: { id: string; handle?: string | null }) {
  return { name: "user", params: { id: user.handle ? `@${user.handle}` : user.id } };
}
