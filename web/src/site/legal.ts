/** The installation's legal texts and contact address, which are set in the chart's values. */
import { useQuery } from "@pinia/colada";
import { fetchJson } from "@/api/client";
import { language } from "@/kit/language";

export type LegalTopic = "terms" | "privacy" | "imprint";

/** A plain-text document. Its language differs from the requested one if it is not translated. */
interface LegalDocument {
  language: string;
  sections: { title: string; paragraphs: string[] }[];
}

type LegalTexts = Record<LegalTopic, LegalDocument | null> & { contactEmail: string | null };

export function useLegalTexts() {
  return useQuery({
    key: () => ["legal", language.value],
    query: () => fetchJson<LegalTexts>(`/legal.json?language=${language.value}`),
  });
}
