import "@/kit/polyfills";
import { PiniaColada } from "@pinia/colada";
import { createPinia } from "pinia";
import { createApp, watch } from "vue";
import { networkLimitCount } from "@/api/client";
import { configureApi } from "@/api/context";
import App from "@/App.vue";
import { nextTask } from "@/kit/frames";
import { t } from "@/kit/language";
import { tabStorage } from "@/kit/storage";
import { showToast } from "@/kit/toasts";
import "@/kit/theme";
import { showSaveError } from "@/moderation/errors";
import { router } from "@/router";
import { sendForTeam } from "@/teams/requests";
import {
  accessToken,
  mayBeSignedIn,
  refreshAccessToken,
  restoreSession,
  userId,
} from "@/users/session";
import { sendWithStepUp } from "@/users/stepUp";
import "@fontsource-variable/figtree/wght.css";
import "@/styles/tokens.css";
import "@/styles/elements.css";
import "@/styles/layout.css";

// Lazy-loaded scripts disappear after a deployment. A full page load fetches the new build.
router.onError(async (_error, to) => {
  const isServerReachable = await fetch(to.fullPath, { method: "HEAD" }).then(
    () => true,
    () => false,
  );
  const lastReloadAt = Number(tabStorage.getItem("reloaded"));
  const isMounted = router.currentRoute.value.matched.length > 0;
  // Without storage, a first page that always fails would reload forever.
  const mayLoop = Date.now() - lastReloadAt < 60_000 || !(isMounted || tabStorage.isAvailable);
  if (!isServerReachable || mayLoop) {
    const message = t(isServerReachable ? "problem.generic" : "problem.offlineRetry");
    return isMounted ? showToast(message, "bad") : showFatalError(message);
  }
  tabStorage.setItem("reloaded", String(Date.now()));
  location.assign(to.fullPath);
});

/** Shows an error as a reload link when the first page fails to load and the app cannot mount. */
function showFatalError(message: string): void {
  const link = Object.assign(document.createElement("a"), { href: "", textContent: message });
  const main = Object.assign(document.createElement("main"), { className: "page" });
  main.append(link);
  document.body.replaceChildren(main);
}

// CSS cannot select an image that failed to load, such as a flyer while offline.
for (const type of ["error", "load"]) {
  const mark = ({ target }: Event) =>
    target instanceof HTMLImageElement && target.toggleAttribute("data-broken", type === "error");
  document.addEventListener(type, mark, { capture: true });
}

configureApi({
  userId,
  mayBeSignedIn,
  accessToken,
  refreshAccessToken,
  sendForTeam,
  sendWithStepUp,
  showSaveError,
});
// The gateway can reject any request, including those whose page has no place for an error.
watch(networkLimitCount, () => showToast(t("problem.networkLimit"), "bad"));
void restoreSession();
// The modules have just run in this task, so another task keeps the page responsive.
void nextTask().then(async () => {
  const app = createApp(App)
    .use(createPinia())
    .use(PiniaColada, { queryOptions: { staleTime: 30_000, gcTime: 15 * 60_000 } })
    .use(router);
  // Mount after the first navigation, because the layout's links need the route's language.
  await router.isReady();
  app.mount("#app");
});
