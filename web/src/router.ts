/** The router: language prefixes, access checks and scroll behaviour. */
import {
  createRouter,
  createWebHistory,
  type RouteLocationNormalized,
  type Router,
  type RouteRecordRaw,
} from "vue-router";
import { checkAdminAccess } from "@/admin/access";
import {
  isLanguage,
  LANGUAGES,
  preferredLanguage,
  setLanguage,
  SUPPORTED_LANGUAGES,
} from "@/kit/language";
import { pagePosition } from "@/kit/pagePosition";
import { dropCopiedSaleSource, hideSaleSource, restoreSaleSource } from "@/kit/saleSource";
import { warmUpIntl } from "@/kit/warmUp";
import { pages } from "@/routes";
import { checkOrganizerAccess, followTeamAccess } from "@/teams/navigation";
import { restoreSession, userId } from "@/users/session";

const languagePattern = Object.keys(LANGUAGES).join("|");
const supportedPrefix = new RegExp(`^/(${Object.keys(SUPPORTED_LANGUAGES).join("|")})(?=[/?#]|$)`);
let isBack = false;

// Register this listener first, because the router's own listener may complete the navigation.
window.addEventListener("popstate", () => {
  isBack = true;
  restoreSaleSource();
});
dropCopiedSaleSource();
restoreSaleSource();

// An event's short link. The redirect keeps the query, which holds the promoter and the promo code.
const shortLink: RouteRecordRaw = {
  path: "e/:id",
  redirect: ({ params }) => ({
    name: "event",
    params: { ...params, id: String(params.id).toLowerCase() },
  }),
};

export const router: Router = createRouter({
  history: createWebHistory(),
  routes: [
    { path: `/:language(${languagePattern})`, children: [shortLink, ...pages] },
    // Add the preferred language to URLs without one, such as the URL in a ticket's QR code.
    // It also replaces a language that is no longer offered.
    {
      path: "/:rest(.*)",
      redirect: (to) =>
        `/${preferredLanguage()}${to.fullPath.replace(supportedPrefix, "")}`.replace(/\/$/, ""),
    },
  ],
  async scrollBehavior(to, from) {
    const isSamePage =
      pathWithoutLanguage(to) === pathWithoutLanguage(from) && from.matched.length > 0;
    if (isSamePage && !to.hash && !(from.hash && pagePosition.isReturn())) return false;
    const position = await pagePosition.restoreAnchor();
    if (position) return position;
    // The user may have navigated elsewhere in the meantime.
    if (router.currentRoute.value !== to || (await pagePosition.restoreScroll())) return false;
    if (to.hash) await pagePosition.scrollToFragment(to.hash);
    // The initial page is already at the top, and scrolling would only delay its rendering.
    else if (from.matched.length) return { top: 0 };
    return false;
  },
});

router.beforeEach(async (to, from) => {
  if (from.matched.length) pagePosition.save();
  const language = to.params.language;
  if (isLanguage(language)) await setLanguage(language);
  if (!from.matched.length) await warmUpIntl();
  if (to.meta.for) return checkAccess(to);
});

followTeamAccess(router);
router.afterEach(() => {
  hideSaleSource();
  pagePosition.afterNavigation(isBack);
  isBack = false;
});

/** Strips the language prefix, so that switching language keeps the page and its form state. */
export function pathWithoutLanguage({ path }: { path: string }): string {
  return path.replace(/^\/\w+/, "");
}

/** Redirects visitors to the sign-in page, and checks access to organizer and admin pages. */
async function checkAccess(to: RouteLocationNormalized) {
  await restoreSession();
  if (!userId.value)
    return {
      name: "signIn",
      query: { next: to.fullPath },
      params: { language: to.params.language },
    };
  if (to.meta.for === "administrator") return checkAdminAccess(to);
  return to.meta.for === "organization" ? checkOrganizerAccess(to) : true;
}
