import { defineConfig } from "@playwright/test";
import base from "../playwright.config";

/** Performance measurements of the web app. Run them with `make web-speed`. */
export default defineConfig(base, {
  testDir: ".",
  outputDir: "../../.cache/speed",
  timeout: 15 * 60_000,
});
