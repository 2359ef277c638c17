/** Builds the embeddable widget as one script that shares no chunk with the app (ADR 144). */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { build, type Plugin, type Rolldown } from "vite";
import { compileMessage, messages } from "./messages.ts";

const SOURCES = join(import.meta.dirname, "../src");
const LANGUAGES = join(SOURCES, "languages");

/** Returns each language's translations of the keys that occur in a script as string literals. */
function textsOf(code: string): object {
  const literals = new Set(code.match(/(?<=["'`])[\w.-]+(?=["'`])/g));
  const entries = readdirSync(LANGUAGES).map((name) => {
    const texts = Object.entries<string>(JSON.parse(readFileSync(join(LANGUAGES, name), "utf8")))
      .filter(([key]) => literals.has(key))
      .map(([key, text]) => [key, compileMessage(text)]);
    return [name.slice(0, 2), Object.fromEntries(texts)];
  });
  return Object.fromEntries(entries);
}

/** Returns the widget's script. */
export async function buildWidget(): Promise<string> {
  const { output } = (await build({
    configFile: false,
    logLevel: "warn",
    publicDir: false,
    plugins: [messages(LANGUAGES)],
    // The app's language module would load every translation, and set a cookie on the host page.
    resolve: { alias: { "@/kit/language": join(SOURCES, "widget/language.ts"), "@": SOURCES } },
    define: { "process.env.NODE_ENV": '"production"' },
    build: {
      write: false,
      target: "es2023",
      modulePreload: false,
      rolldownOptions: { input: join(SOURCES, "widget/main.ts"), checks: { pluginTimings: false } },
    },
  })) as Rolldown.RolldownOutput;
  const [{ code }] = output;
  return `const WIDGET_TEXTS=${JSON.stringify(textsOf(code))};${code}`;
}

export function widget(): Plugin {
  return {
    name: "widget",
    apply: "build",
    async generateBundle() {
      this.emitFile({ type: "asset", fileName: "widget/v1.js", source: await buildWidget() });
    },
  };
}
