import { PiniaColada } from "@pinia/colada";
import { createPinia } from "pinia";
import { createApp } from "vue";
import App from "@/App.vue";
import { t } from "@/kit/language";
import { tell } from "@/kit/messages";
import "@/kit/theme";
import { router } from "@/router";
import { restore } from "@/users/session";
import "@/styles/tokens.css";
import "@/styles/elements.css";
import "@/styles/layout.css";

// A deployment replaces the files that this page would still load: a page from the server has its own.
router.onError(async (_error, to) => {
  const isReached = await fetch(to.fullPath, { method: "HEAD" }).then(
    () => true,
    () => false,
  );
  const last = Number(sessionStorage.getItem("reloaded"));
  if (!isReached || Date.now() - last < 60_000) {
    const words = t(isReached ? "problem.other" : "problem.unsent");
    return router.currentRoute.value.matched.length ? tell(words, "bad") : showAlone(words);
  }
  sessionStorage.setItem("reloaded", String(Date.now()));
  location.assign(to.fullPath);
});

/** Says something where there is no first page, and so no app, with a link that tries again. */
function showAlone(words: string): void {
  const link = Object.assign(document.createElement("a"), { href: "", textContent: words });
  const main = Object.assign(document.createElement("main"), { className: "page" });
  main.append(link);
  document.body.replaceChildren(main);
}

void restore();
const app = createApp(App)
  .use(createPinia())
  .use(PiniaColada, { queryOptions: { staleTime: 30_000, gcTime: 15 * 60_000 } })
  .use(router);
// The frame has links in it, which need the language of the first address.
void router.isReady().then(() => app.mount("#app"));
