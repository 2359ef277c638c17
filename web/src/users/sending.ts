/** Forms whose problems stand next to their fields, and the first wrong one gets the focus. */
import { nextTick, ref, type Ref } from "vue";
import { Failure } from "@/api/failure";
import { language, t } from "@/kit/language";

/** What is wrong, by the name of its field; an empty name is the form as a whole. */
export type Problems = Record<string, string>;

/**
 * Sends a form.
 * @param form its element, whose fields are named as the service names them.
 * @param send what is done with it once every field is filled in.
 * @param read what the form itself has to say of some refusals; told whether an earlier attempt
 *   may have had its effect.
 */
export function useSending(
  form: Readonly<Ref<HTMLFormElement | null>>,
  send: () => Promise<unknown>,
  read: (failure: Failure, mayHaveArrived: boolean) => Problems | undefined = () => undefined,
) {
  const problems = ref<Problems>({});
  const isSending = ref(false);
  let mayHaveArrived = false;

  async function refuse(found: Problems): Promise<void> {
    problems.value = found;
    await nextTick();
    form.value?.querySelector<HTMLElement>("[aria-invalid=true]")?.focus();
  }

  async function submit(): Promise<void> {
    if (!form.value || isSending.value) return;
    const unfit = unfitFields(form.value);
    if (Object.keys(unfit).length) return refuse(unfit);
    isSending.value = true;
    try {
      await send();
      problems.value = {};
      mayHaveArrived = false;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      await refuse(read(error, mayHaveArrived) ?? placed(toldOf(error), form.value));
      mayHaveArrived ||= error.isInDoubt;
    } finally {
      isSending.value = false;
    }
  }

  return { problems, isSending, submit };
}

function unfitFields(form: HTMLFormElement): Problems {
  const fields = [...form.elements].filter((one) => "validity" in one) as HTMLInputElement[];
  const unfit = fields.filter((one) => one.name && !one.validity.valid);
  return Object.fromEntries(unfit.map((one) => [one.name, unfitness(one)]));
}

function unfitness({ validity }: HTMLInputElement): string {
  if (validity.valueMissing) return t("users.missing");
  return t(validity.typeMismatch ? "users.notAnEmail" : "users.unfit");
}

/** Returns what a refusal means to people. */
export function toldOf({ status, message, field, wait }: Failure): Problems {
  if (status === 429) {
    const minutes = wait < 90 ? 0 : Math.ceil(wait / 60);
    return { "": t("users.wait", { minutes, seconds: wait }) };
  }
  const name = field.split(".").at(-1) ?? "";
  // Services say what they expected in English only.
  const isRead = message && language.value === "en";
  if (status === 400)
    return { [name]: isRead ? message.replace(`${field}: `, "") : t("users.unfit") };
  if (status === 0) return { "": t("problem.unsent") };
  return { "": t(status === 503 ? "problem.busy" : "problem.other") };
}

/** Moves what is said of a field that the form does not have to the form as a whole. */
function placed(problems: Problems, form: HTMLFormElement): Problems {
  const entries = Object.entries(problems);
  return Object.fromEntries(
    entries.map(([name, words]) => [name && form.elements.namedItem(name) ? name : "", words]),
  );
}
