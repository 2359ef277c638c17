/** Downloads protected files through signed links, because in-app browsers cannot open blobs. */
import { body } from "@/api/request";
import { t } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { showToast } from "@/kit/toasts";
import { moderationError } from "@/moderation/errors";

/** The header that makes a download route respond with a link instead of the file. */
export const PREFER_LINK = { Prefer: "download-link" };

/** Opens the link that a request returns, or shows an error. Returns whether the link opened. */
export async function openLink(request: Parameters<typeof body>[0]): Promise<boolean> {
  try {
    const { url } = (await body(request)) as { url: string };
    location.assign(url);
    return true;
  } catch (error) {
    const message = rateLimitMessage(error) || moderationError(error);
    showToast(message || t("ticketing.downloadFailed"), "bad");
    return false;
  }
}
