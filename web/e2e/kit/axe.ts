/** Runs axe with the WCAG 2.2 AA and best-practice rules. */
import AxeBuilder from "@axe-core/playwright";
import type { Page } from "@playwright/test";

const TAGS = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];

/** Returns each violated axe rule with the first offending element. */
export async function violations(page: Page): Promise<string[]> {
  const { violations: results } = await new AxeBuilder({ page })
    // Lighthouse runs this rule, but axe disables it by default.
    .options({ rules: { "label-content-name-mismatch": { enabled: true } } })
    .withTags(TAGS)
    .analyze();
  return results.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`);
}
