/** Reads the user's position. The browser is asked only when the user searches nearby. */
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";

const TIMEOUT_MS = 10_000;

/** Returns the position as `lat,lon`. On failure, shows an error and returns an empty string. */
export async function currentPosition(): Promise<string> {
  try {
    const { coords } = await new Promise<GeolocationPosition>((resolve, reject) => {
      navigator.geolocation.getCurrentPosition(resolve, reject, { timeout: TIMEOUT_MS });
    });
    // Round to about one kilometre, so that the user's address is not revealed.
    return `${coords.latitude.toFixed(2)},${coords.longitude.toFixed(2)}`;
  } catch {
    showToast(t("near.locationUnavailable"), "bad");
    return "";
  }
}
