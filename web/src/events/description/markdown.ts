/**
 * Renders the Markdown subset of event descriptions: paragraphs, bold, italic, lists and links.
 *
 * Tokens become Vue nodes, never HTML strings, so a description cannot inject markup.
 */
import { Lexer, type MarkedToken, type Token } from "marked";
import { h, type VNodeChild } from "vue";

const ALLOWED_URL = /^(https?:\/\/|mailto:)/i;
const LINK_ATTRIBUTES = { rel: "ugc nofollow noopener", target: "_blank" };

export function renderMarkdown(text: string): VNodeChild[] {
  return renderTokens(Lexer.lex(text, { gfm: true, breaks: true }));
}

function renderTokens(tokens: Token[]): VNodeChild[] {
  return (tokens as MarkedToken[]).map(renderToken);
}

function renderToken(token: MarkedToken): VNodeChild {
  switch (token.type) {
    case "paragraph":
      return h("p", renderTokens(token.tokens));
    case "heading":
      return h("p", h("strong", renderTokens(token.tokens)));
    case "strong":
    case "em":
      return h(token.type, renderTokens(token.tokens));
    case "list":
      return token.ordered
        ? h("ol", { start: token.start }, renderTokens(token.items))
        : h("ul", renderTokens(token.items));
    case "list_item":
      return h("li", renderTokens(token.tokens));
    case "link":
      return ALLOWED_URL.test(token.href) && token.text.trim()
        ? h("a", { href: token.href, ...LINK_ATTRIBUTES }, renderTokens(token.tokens))
        : renderTokens(token.tokens);
    case "br":
      return h("br");
    case "text":
      return token.tokens ? renderTokens(token.tokens) : token.text;
    case "escape":
    case "image":
      return token.text;
    case "space":
    case "def":
      return null;
    default:
      // Unsupported syntax, including HTML, is shown as it was typed.
      return token.raw;
  }
}
