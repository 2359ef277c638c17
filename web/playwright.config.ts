import { defineConfig } from "@playwright/test";

/** The browser's tests of a running product: `make e2e-web`. */
export default defineConfig({
  testDir: "e2e",
  outputDir: "../.cache/playwright",
  // Everybody's session and the demo's stock are shared.
  workers: 1,
  forbidOnly: true,
  retries: 0,
  timeout: 60_000,
  // A loaded machine is slow, not broken.
  expect: {
    timeout: 15_000,
    // Each browser smooths letters in its own way; a line that moved is more than that.
    toHaveScreenshot: { maxDiffPixelRatio: 0.005 },
  },
  snapshotPathTemplate: "{testDir}/screens/{arg}{ext}",
  reporter: [["list"], ["junit", { outputFile: "../.cache/reports/browser.xml" }]],
  use: {
    baseURL: process.env.APP || "http://localhost:8080",
    actionTimeout: 15_000,
    locale: "en-GB",
    timezoneId: "Europe/Rome",
    // What a worker answers, a test cannot.
    serviceWorkers: "block",
    screenshot: "only-on-failure",
    launchOptions: { executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium" },
  },
});
