/** The installation's branding, which services/frontend writes into a meta tag (ADR 143). */

interface Branding {
  name: string;
  /** The URL of the logo. It is empty if the built-in logo is shown. */
  logo: string;
  /** The city of visitors who have not selected one. It is empty for all cities. */
  defaultCity: string;
  defaultLanguage: string;
  /** The offered languages. All languages are offered if the list is missing. */
  languages?: string[];
}

const PRODUCT_NAME = "EvenToNight";
// Unit tests have no document, and the development server writes no tag.
const meta = globalThis.document?.querySelector?.<HTMLMetaElement>('meta[name="branding"]');

export const branding: Branding = meta
  ? JSON.parse(meta.content)
  : { name: PRODUCT_NAME, logo: "", defaultCity: "", defaultLanguage: "en" };

export const hasOwnName = branding.name !== PRODUCT_NAME;
