/** The HTML that an organizer pastes into a website. */
import { pagePath, pageUrl, readOptions } from "@/widget/options";

export const SCRIPT_PATH = "/widget/v1.js";

function escapeHtml(text: string): string {
  return text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** Returns the script and the element. The link inside is shown if the script does not run. */
export function snippet(origin: string, attributes: Record<string, string>, label: string): string {
  const { ref, code, ...subject } = readOptions((name) => attributes[name] ?? null, "");
  const prefix = attributes.lang ? `/${attributes.lang}` : "";
  const url = pageUrl(`${origin}${prefix}${pagePath(subject)}`, { ref, code });
  const written = Object.entries(attributes).map(([name, text]) => `${name}="${escapeHtml(text)}"`);
  return [
    `<script type="module" src="${origin}${SCRIPT_PATH}"></script>`,
    `<ticket-widget ${written.join(" ")}>`,
    `  <a href="${url.replaceAll("&", "&amp;")}" target="_blank">${escapeHtml(label)}</a>`,
    "</ticket-widget>",
  ].join("\n");
}
