/** The colour theme: light, dark or the system setting. */
import { ref, watch } from "vue";
import { getCookie, setCookie } from "@/kit/cookies";

export const THEMES = ["system", "dark", "light"] as const;
export type Theme = (typeof THEMES)[number];

const { dataset } = document.documentElement;

/** The current theme. It is saved in a cookie so that the server can apply it without a flash. */
export const theme = ref<Theme>(THEMES.find((name) => name === getCookie("theme")) ?? "system");

// The offline app shell may have been cached with a different theme.
dataset.theme = theme.value;

watch(theme, (newTheme) => {
  dataset.theme = newTheme;
  setCookie("theme", newTheme);
});
