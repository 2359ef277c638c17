/** The state of an import: the file, the mapping of its columns, the dry run and the result. */
import { useMutation } from "@pinia/colada";
import { ref, shallowRef } from "vue";
import { ApiError } from "@/api/errors";
import type { components } from "@/api/types/ticketing";
import { t, tOr } from "@/kit/language";
import { errorText } from "@/workspace/door/errors";

type Schemas = components["schemas"];
export type ImportKind = "tickets" | "guests" | "contacts";
export type Report = Schemas["ImportView"];
export type ColumnField = Schemas["ImportColumnView"]["field"];
export type Upload = Pick<
  Schemas["TicketImportInput"],
  "text" | "file" | "columns" | "headerRow" | "isDryRun" | "skipsInvalid" | "ticketTypes"
>;

export const MAX_ROWS = { tickets: 10_000, guests: 1_000, contacts: 25_000 };
export const OUTCOMES = ["added", "updated", "cancelled", "unchanged", "skipped"] as const;
const MAX_BYTES = 5_000_000;

/** Returns a file's bytes in base64. The server decodes them. */
async function base64Of(file: Blob): Promise<string> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}

/** `onImport` is called after each import that is no dry run, because a failed one can be partial. */
export function useImport(send: (upload: Upload) => Promise<Report>, onImport: () => void) {
  const text = ref("");
  const file = shallowRef<{ name: string; content: string }>();
  const isTooLarge = ref(false);
  /** The latest dry run, whose mapping the import uses. */
  const preview = shallowRef<Report>();
  const result = shallowRef<Report>();
  /** The chosen ticket type for each name in the file that matches none, or "". */
  const typeIds = ref(new Map<string, string>());
  let latestRequest = 0;

  const { mutate, error, isLoading, reset } = useMutation({
    mutation: async (options: Partial<Upload>) => {
      const request = ++latestRequest;
      const ticketTypes = [...typeIds.value]
        .filter(([, ticketTypeId]) => ticketTypeId)
        .map(([name, ticketTypeId]) => ({ name, ticketTypeId }));
      const report = await send({
        isDryRun: false,
        skipsInvalid: false,
        ...(file.value ? { file: file.value.content } : { text: text.value }),
        ...(ticketTypes.length ? { ticketTypes } : {}),
        ...options,
      }).finally(() => options.isDryRun || onImport());
      if (request !== latestRequest) return;
      (options.isDryRun ? preview : result).value = report;
      for (const name of report.unknownTypes) typeIds.value.set(name, "");
    },
  });

  function mapping(): Partial<Upload> {
    const { columns, headerRow } = preview.value ?? {};
    return { columns: columns?.map(({ field }) => field), headerRow };
  }

  /** Runs a dry run with the current mapping, or with the given changes to it. */
  function check(changes: Partial<Upload> = {}): void {
    mutate({ ...mapping(), ...changes, isDryRun: true });
  }

  function setField(index: number, field: ColumnField): void {
    if (!preview.value) return;
    const columns = preview.value.columns.map((column, position) => {
      if (position === index) return { ...column, field };
      return column.field === field ? { ...column, field: "ignored" as const } : column;
    });
    preview.value = { ...preview.value, columns };
    check();
  }

  function confirm(): void {
    if (!isLoading.value) mutate({ ...mapping(), skipsInvalid: Boolean(preview.value?.invalid) });
  }

  function back(): void {
    latestRequest++;
    preview.value = undefined;
    typeIds.value.clear();
    reset();
  }

  async function choose(chosen: File | undefined): Promise<void> {
    isTooLarge.value = (chosen?.size ?? 0) > MAX_BYTES;
    const isUsable = chosen && !isTooLarge.value;
    file.value = isUsable ? { name: chosen.name, content: await base64Of(chosen) } : undefined;
    reset();
  }

  const state = { text, file, isTooLarge, preview, result, typeIds, error, isLoading };
  return { ...state, check, setField, confirm, back, choose };
}

/** Explains why the server rejected a whole file. */
export function failureText(kind: ImportKind, error: unknown): string {
  if (!(error instanceof ApiError)) return errorText(error);
  if (error.status === 413 || error.code === "import-size")
    return t("import.size", { count: MAX_ROWS[kind] });
  if (error.code === "not-csv") {
    const row = /row (\d+)/.exec(error.message)?.[1];
    return row ? t("import.badRow", { row }) : t("import.notCsv");
  }
  if (error.status === 400 && error.field === "text") return t("import.changed");
  if (error.status === 409 && kind === "contacts") return t("audience.importFull");
  return error.status === 0 || error.status >= 500 ? t("import.interrupted") : errorText(error);
}

/** Explains why a row is not imported. */
export function rowErrorText({ code, field }: Report["errors"][number]): string {
  const key = code === "invalid" ? `import.invalid.${field}` : `import.error.${code}`;
  return tOr(key, tOr(`door.error.${code}`, t("import.invalid.other")));
}
