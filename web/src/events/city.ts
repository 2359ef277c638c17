/** The user's preferred city, stored in localStorage. */
import { ref, watch } from "vue";
import { onSignOut } from "@/users/session";

const STORAGE_KEY = "city";

/** The name of the preferred city, or an empty string if none is selected. */
export const city = ref(localStorage.getItem(STORAGE_KEY) ?? "");

watch(city, (name) => {
  if (name) localStorage.setItem(STORAGE_KEY, name);
  else localStorage.removeItem(STORAGE_KEY);
});
onSignOut(() => (city.value = ""));
