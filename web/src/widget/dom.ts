/** Creates elements without parsing HTML, so that no text can inject markup into the host page. */

export type Child = Node | string | false | null | undefined;

export function h<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  attributes: Record<string, string>,
  ...children: Child[]
): HTMLElementTagNameMap[Tag] {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children.filter((child): child is Node | string => Boolean(child)));
  return element;
}

/** Returns a paragraph, or nothing if the text is empty. */
export function paragraph(text: string | false | null | undefined, className = ""): Child {
  return text ? h("p", { class: className }, text) : undefined;
}

/** Returns a link to a new top-level page. The host page may itself be a site builder's frame. */
export function link(href: string, text: string, className = ""): HTMLAnchorElement {
  return h("a", { href, class: className, target: "_blank", rel: "noopener" }, text);
}
