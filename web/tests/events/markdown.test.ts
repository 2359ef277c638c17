import { expect, it } from "vitest";
import { h } from "vue";
import { renderToString } from "vue/server-renderer";
import { renderMarkdown } from "@/events/description/markdown";

async function render(text: string): Promise<string> {
  const html = await renderToString(h("div", renderMarkdown(text)));
  return html.replace(/<!--.*?-->|<\/?div>/g, "");
}

it("formats emphasis, line breaks and lists", async () => {
  expect(await render("**R&B**\n*late*\n\n- one\n- two")).toBe(
    "<p><strong>R&amp;B</strong><br><em>late</em></p><ul><li>one</li><li>two</li></ul>",
  );
});

it.each(["[a](https://example.com)", "http://example.com", "[a](mailto:a@example.com)"])(
  "marks the link %s as user content",
  async (text) => expect(await render(text)).toMatch(/<a href="[^"]+" rel="ugc nofollow/),
);

it.each([
  "<script>alert(1)</script>",
  "a <img src=x onerror=alert(1)>",
  "[a](javascript:alert(1))",
  "<JavaScript:alert(1)>",
  "[a](data:text/html,x)",
  "[a](//example.com)",
  "[a][b]\n\n[b]: javascript:alert(1)",
  "![a](https://example.com/pixel.png)",
])("renders %s as text", async (text) => {
  expect((await render(text)).replace(/<\/?p>/g, "")).not.toContain("<");
});
