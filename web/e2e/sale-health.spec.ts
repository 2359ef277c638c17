/** Tests each state of the sale health page with mocked responses. */
import { expect, test, type Page } from "@playwright/test";
import { violations } from "./kit/axe";
import { visit } from "./kit/pages";

const PATH = "platform/tonight";
const RISING = Array.from({ length: 73 }, (_, index) => (index < 9 ? null : index));
const ALERT = {
  name: "EvenToNightSaleFailing",
  summary: "people cannot buy tickets",
  severity: "critical",
  isFiring: true,
  since: "2026-12-20T21:04:05.123Z",
  page: "https://git.example/docs/alerts/slo.md#eventonightsalefailing",
};
const HEALTHY = {
  state: "green",
  reason: "selling",
  message: "",
  checkedAt: "2026-12-20T21:05:00Z",
  alerts: [] as (typeof ALERT)[],
  graphs: { holds: RISING, sales: RISING, payments: RISING, stock: RISING, door: RISING },
  stepSeconds: 300,
  consoles: { Grafana: "https://grafana.example/" },
};
const STATES: [words: string, night: typeof HEALTHY][] = [
  ["All systems are working and tickets are selling.", HEALTHY],
  ["Checkout is slower than usual.", { ...HEALTHY, state: "amber", reason: "slow" }],
  [
    "Checkout is failing for some or all buyers.",
    { ...HEALTHY, state: "red", reason: "failing", alerts: [ALERT, { ...ALERT, page: "" }] },
  ],
  [
    "Monitoring is unavailable: Prometheus isn't responding.",
    { ...HEALTHY, state: "unknown", reason: "silent", graphs: {} as typeof HEALTHY.graphs },
  ],
];

async function open(page: Page, health: typeof HEALTHY): Promise<void> {
  await page.route("**/tonight.json", (route) => route.fulfill({ json: health }));
  await visit(page, "platform", PATH);
}

for (const colorScheme of ["dark", "light"] as const) {
  for (const [text, health] of STATES) {
    test(`${health.state}, ${colorScheme}`, async ({ page }) => {
      await page.emulateMedia({ colorScheme });
      await open(page, health);
      await expect(page.getByRole("status").filter({ hasText: text })).toBeVisible();
      for (const width of [360, 1440]) {
        await page.setViewportSize({ width, height: 900 });
        expect(await violations(page)).toEqual([]);
        const pageWidth = await page.evaluate(() => document.documentElement.scrollWidth);
        expect(pageWidth, "scrolls sideways").toBeLessThanOrEqual(width);
      }
    });
  }
}

test("alert links are reachable by keyboard, and graphs have text alternatives", async ({
  page,
}) => {
  await open(page, { ...HEALTHY, state: "red", reason: "failing", alerts: [ALERT] });
  await expect(page.getByRole("img", { name: "Available tickets: Peak: 72" })).toBeVisible();
  await page.getByRole("heading", { level: 1 }).focus();
  await page.keyboard.press("Tab");
  await expect(page.getByRole("link", { name: ALERT.summary })).toBeFocused();
  await page.keyboard.press("Tab");
  await expect(page.getByRole("link", { name: "Grafana" })).toBeFocused();
});

test("a healthy status changes to unknown when polling fails", async ({ page }) => {
  await page.clock.install();
  await open(page, HEALTHY);
  await expect(page.getByText("Operational")).toBeVisible();
  await page.route("**/tonight.json", (route) => route.abort());
  await page.clock.runFor(31_000);
  await expect(page.getByText("Unknown")).toBeVisible();
  await expect(page.getByText("Operational")).toBeHidden();
});

test("users without the platform role are denied access", async ({ page }) => {
  await visit(page, "member", PATH);
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(
    "You don't have access to this page.",
  );
});
