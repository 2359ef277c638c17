/** Downloads ticket PDFs and attendee lists. */
import { saveFile } from "@/kit/files";
import { t } from "@/kit/language";
import { showToast } from "@/kit/toasts";

/** Saves a document under a file name, or shows an error if fetching the document fails. */
export async function downloadDocument(document: Promise<Blob>, name: string): Promise<void> {
  try {
    saveFile(await document, name);
  } catch {
    showToast(t("ticketing.downloadFailed"), "bad");
  }
}
