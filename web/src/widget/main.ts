/** Defines `<ticket-widget>`, which shows events and tickets on another website (ADR 144). */
import { h } from "@/widget/dom";
import { eventSection, listSection } from "@/widget/events";
import { selectLanguage } from "@/widget/language";
import { ATTRIBUTES, readOptions } from "@/widget/options";
import { branding } from "@/widget/site";
import styles from "@/widget/styles.css?inline";

const TAG = "ticket-widget";
// Unlike a style element, a constructed sheet is allowed by any Content Security Policy.
const sheet = new CSSStyleSheet();
sheet.replaceSync(styles);

class TicketWidget extends HTMLElement {
  static observedAttributes = ATTRIBUTES;
  private root = this.attachShadow({ mode: "open" });
  /** Missing while the element is not in a document. */
  private rendering?: AbortController;

  connectedCallback(): void {
    this.rendering = new AbortController();
    const context = {
      ...readOptions((name) => this.getAttribute(name), location.search),
      pageLanguage: this.closest("[lang]")?.getAttribute("lang") ?? "",
      signal: this.rendering.signal,
    };
    const isList = context.kind === "series" || context.kind === "organizer";
    const frame = h(
      "div",
      {
        class: "widget",
        lang: selectLanguage(context.pageLanguage),
        "data-theme": this.getAttribute("theme") ?? "",
      },
      isList ? listSection(context) : eventSection(context),
    );
    for (const [name, color] of Object.entries(branding.colors))
      frame.style.setProperty(name, color);
    this.root.adoptedStyleSheets = [sheet];
    this.root.replaceChildren(frame);
  }

  disconnectedCallback(): void {
    this.rendering?.abort();
    this.rendering = undefined;
  }

  attributeChangedCallback(_name: string, previous: string | null, value: string | null): void {
    if (!this.rendering || previous === value) return;
    this.disconnectedCallback();
    this.connectedCallback();
  }
}

// A page with several snippets can load the script under several URLs.
if (!customElements.get(TAG)) customElements.define(TAG, TicketWidget);
