/** Which page an address shows, in which language, and to whom. */
import {
  createRouter,
  createWebHistory,
  type RouteLocationNormalized,
  type Router,
} from "vue-router";
import { arrival } from "@/kit/arrival";
import { isLanguage, LANGUAGES, preferred, speak } from "@/kit/language";
import { loadLocale } from "@/kit/time";
import { pages } from "@/routes";
import { isOrganization, restore, userId } from "@/users/session";

const known = Object.keys(LANGUAGES).join("|");
let isBack = false;

// Before the router listens: it may have gone back when its own listener ends.
window.addEventListener("popstate", () => {
  isBack = true;
});

export const router: Router = createRouter({
  history: createWebHistory(),
  routes: [
    { path: `/:language(${known})`, children: pages },
    // The code on a ticket, and whatever else names no language.
    { path: "/:rest(.*)", redirect: (to) => `/${preferred()}${to.fullPath}`.replace(/\/$/, "") },
  ],
  async scrollBehavior(to, from) {
    const isSame = pageOf(to) === pageOf(from) && from.matched.length > 0;
    if (isSame && !to.hash && !(from.hash && arrival.isReturn())) return false;
    const place = await arrival.resume();
    if (place) return place;
    // Meanwhile people may have gone on.
    if (router.currentRoute.value !== to || (await arrival.scrollBack())) return false;
    if (to.hash) await arrival.follow(to.hash);
    // The first page is at its top already; saying so would hold it up.
    else if (from.matched.length) return { top: 0 };
    return false;
  },
});

router.beforeEach(async (to, from) => {
  if (from.matched.length) arrival.leave();
  const wanted = to.params.language;
  if (isLanguage(wanted)) await speak(wanted);
  if (!from.matched.length) await loadLocale();
  if (to.meta.for) return allowed(to);
});

router.afterEach(() => {
  arrival.reach(isBack);
  isBack = false;
});

/** Returns a page's address without its language: in another one it is the same, with all that was typed. */
export function pageOf({ path }: { path: string }): string {
  return path.replace(/^\/\w+/, "");
}

/** Lets somebody in, or sends them to where they can become who may. */
async function allowed(to: RouteLocationNormalized) {
  await restore();
  if (!userId.value)
    return {
      name: "signIn",
      query: { next: to.fullPath },
      params: { language: to.params.language },
    };
  if (to.meta.for === "organization" && !isOrganization.value) {
    return { name: "forbidden", params: { language: to.params.language }, replace: true };
  }
  return true;
}
