/** Runs one cashier's action at a time, and presents its result. */
import { ref, shallowRef } from "vue";
import { t, tOr } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { RejectedError } from "@/ticketing/box-office/recording";
import { signal, type Tone } from "@/ticketing/scanner/feedback";
import { StorageError } from "@/ticketing/scanner/store";

export interface Receipt {
  tone: Tone;
  title: string;
  detail?: string;
}

/** `onChange` is awaited after each action, whether or not the action was stored. */
export function useRecording(onChange: () => Promise<void>) {
  const isBusy = ref(false);
  const receipt = shallowRef<Receipt>();

  /** Ignores an action during another, so that a double tap records one entry. */
  async function record(
    action: () => Promise<Omit<Receipt, "tone"> & { tone?: Tone }>,
  ): Promise<void> {
    if (isBusy.value) return;
    isBusy.value = true;
    // The previous guest's result must not be taken for the next guest's.
    receipt.value = undefined;
    const result = await action().then(
      (texts): Receipt => ({ tone: "good", ...texts }),
      (error): Receipt => ({ tone: "bad", title: t("till.notRecorded"), detail: explain(error) }),
    );
    await onChange();
    receipt.value = result;
    isBusy.value = false;
    signal(result.tone);
    announce([result.title, result.detail].filter(Boolean).join(". "));
  }

  return { isBusy, receipt, record };
}

function explain(error: unknown): string {
  if (error instanceof StorageError) return t("scanner.storageFull");
  const fallback = t("problem.generic");
  return error instanceof RejectedError ? tOr(`till.error.${error.code}`, fallback) : fallback;
}
