/** Shows an email's HTML under the app's content security policy, which forbids inline styles. */

/** Removes the style sheet, and renames the `style` attributes so that the browser ignores them. */
export function deferStyles(html: string): string {
  return html
    .replace(/<style[^]*?<\/style>/g, "")
    .replace(/<[^>]+>/g, (tag) => tag.replace(' style="', ' data-style="'));
}

/** Applies the renamed attributes through the CSSOM, and disables the links. */
export function applyStyles(email: Document): void {
  for (const element of email.querySelectorAll<HTMLElement>("[data-style]"))
    element.style.cssText = element.dataset.style ?? "";
  for (const link of email.querySelectorAll("a")) link.removeAttribute("href");
}
