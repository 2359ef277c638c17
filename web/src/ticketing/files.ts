/** Downloads ticket PDFs and attendee lists. */
import { saveFile } from "@/kit/files";
import { t } from "@/kit/language";
import { rateLimitMessage } from "@/kit/rateLimit";
import { showToast } from "@/kit/toasts";
import { moderationError } from "@/moderation/errors";

/** Saves a document under a file name, or shows an error if fetching the document fails. */
export async function downloadDocument(document: Promise<Blob>, name: string): Promise<void> {
  try {
    saveFile(await document, name);
  } catch (error) {
    showToast(
      rateLimitMessage(error) || moderationError(error) || t("ticketing.downloadFailed"),
      "bad",
    );
  }
}
