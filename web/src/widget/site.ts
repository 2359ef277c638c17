/** The installation that served the script. */

/** Defined by the frontend service, which prepends it to the script. */
declare const WIDGET_BRANDING: {
  languages: string[];
  defaultLanguage: string;
  /** The values of the style sheet's custom properties, by name. */
  colors: Record<string, string>;
};

export const branding = WIDGET_BRANDING;
export const { origin } = new URL(import.meta.url);
