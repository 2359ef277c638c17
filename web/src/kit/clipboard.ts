/** Copies and shares links. In-app browsers often lack or deny both APIs. */
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";

/** Copies a link. If that fails, shows the link so that the user can copy it by hand. */
export async function copyLink(url: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(url);
    showToast(t("event.linkCopied"));
  } catch {
    showToast(t("selling.copyFailed", { url }), "bad");
  }
}

/** Opens the device's share sheet, or else copies the link. */
export async function shareLink(url: string, title: string): Promise<void> {
  try {
    await navigator.share({ url, title });
  } catch (error) {
    const isCancelled = error instanceof DOMException && error.name === "AbortError";
    if (!isCancelled) await copyLink(url);
  }
}
