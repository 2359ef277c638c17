/** Nobody loses their place: on the way back, on a bad line, after a deployment. */
import { expect, test } from "@playwright/test";
import { leaveAndReturn, visit } from "./kit/pages";
import { newcomer, signIn } from "./kit/people";

test("the way back from an event ends where it began, far down a list", async ({ page }) => {
  await page.goto("/en/explore");
  for (const loaded of [20, 40]) {
    await expect(page.locator("article")).toHaveCount(loaded);
    await page.getByRole("button", { name: "Show more" }).press("Enter");
  }
  await leaveAndReturn(page, page.locator("article a").nth(41));
});

for (const path of ["", "explore", "EVENT"]) {
  test(`what strangers see first comes with the page: /${path}`, async ({ page }) => {
    // A search that takes over a quarter of a second is left to the browser; a quicker one is kept.
    const served = async () => (await page.request.get(`/en/${path}`)).text();
    if (path !== "EVENT") await expect.poll(served).toContain("data-answer=");
    const asked: string[] = [];
    page.on("request", (request) => {
      if (request.resourceType() !== "image") asked.push(request.url());
    });
    await visit(page, "visitor", path);
    await expect(page.locator("article").first()).toBeVisible();
    const answers = page.locator("script[data-answer]");
    const known = await answers.evaluateAll((all) => all.map((one) => one.dataset.answer));
    expect(known).not.toEqual([]);
    const origin = new URL(page.url()).origin;
    expect(asked.filter((url) => known.includes(url.replace(origin, "")))).toEqual([]);
  });
}

test("a filter that was chosen by keyboard keeps the focus", async ({ page }) => {
  await page.goto("/en/explore");
  const filter = page.getByRole("link", { name: /^Cesena \d/ });
  await filter.press("Enter");
  await expect(page.getByRole("link", { name: "Remove Cesena" })).toBeVisible();
  await expect(filter).toBeFocused();
});

test("without a line the page stays, and says so", async ({ page, context }) => {
  await page.goto("/en/explore");
  await expect(page.locator("article").first()).toBeVisible();
  await context.setOffline(true);
  await page.getByRole("link", { name: "Sign in" }).click();
  await expect(page.getByText("No connection.").first()).toBeVisible();
  await context.setOffline(false);
  await page.getByRole("link", { name: "Sign in" }).click();
  await expect(page.getByRole("heading", { name: "Sign in" })).toBeVisible();
});

test("a page that a deployment made old comes anew, where its reader wanted to go", async ({
  page,
}) => {
  await page.goto("/en/explore");
  await expect(page.locator("article").first()).toBeVisible();
  await page.route("**/SignInPage*", (route) => route.fulfill({ status: 404 }), { times: 1 });
  await page.getByRole("link", { name: "Sign in" }).click();
  await expect(page.getByRole("heading", { name: "Sign in" })).toBeVisible();
});

test("a reload far down a list, or after it, loses neither place nor focus", async ({ page }) => {
  await page.goto("/en/explore");
  for (const loaded of [20, 40]) {
    await expect(page.locator("article")).toHaveCount(loaded);
    await page.getByRole("button", { name: "Show more" }).press("Enter");
  }
  const id = (await page.locator("article a").nth(41).getAttribute("id")) ?? "";
  const link = page.locator(`[id="${id}"]`);
  await link.focus();
  const top = () => link.evaluate((element) => element.getBoundingClientRect().top);
  const before = await top();
  await page.reload();
  await expect(link).toBeFocused();
  await expect.poll(async () => Math.abs((await top()) - before)).toBeLessThan(5);
  await link.press("Enter");
  await expect(page.getByRole("heading", { level: 1 })).toBeFocused();
  await page.reload();
  await expect(page.getByRole("heading", { level: 1 })).toBeVisible();
  await page.goBack();
  await expect(link).toBeFocused();
  await expect.poll(async () => Math.abs((await top()) - before)).toBeLessThan(5);
});

test("a page that cannot be drawn says so, and is there again on another try", async ({ page }) => {
  await page.goto("/en/explore");
  const link = page.locator("article a").first();
  const title = await link.innerText();
  const path = await link.getAttribute("href");
  await page.route(`**/api${path?.slice(3)}`, (route) => route.fulfill({ json: {} }), { times: 1 });
  await link.click();
  await expect(page.getByRole("heading", { name: "That went wrong" })).toBeFocused();
  await page.getByRole("button", { name: "Try again" }).click();
  await expect(page.getByRole("heading", { name: title, level: 1 })).toBeVisible();
});

test("a page about what is gone has a heading that says so, and a way on", async ({ page }) => {
  // Ids that name other routes of a service are nobody's.
  expect((await page.request.get("/en/events/tags")).status()).toBe(404);
  for (const path of ["events", "users"]) {
    await page.goto(`/en/${path}/00000000-0000-4000-8000-000000000000`);
    const heading = page.getByRole("heading", { name: "This is not here any more.", level: 1 });
    await expect(heading).toBeVisible();
    await expect(page).toHaveTitle(/not here any more/);
    await page.locator("main").getByRole("link", { name: "Explore" }).click();
    await expect(page.getByRole("heading", { name: "Explore" })).toBeFocused();
  }
});

test("an address with a fragment leads to what comes after the page", async ({ page }) => {
  await page.setViewportSize({ width: 360, height: 500 });
  const found = await page.request.get("/api/events/search?status=COMPLETED&limit=1");
  await page.goto(`/en/events/${(await found.json()).items[0].eventId}#reviews`);
  await expect(page.locator("#reviews")).toBeInViewport();
});

test("a section is shown below the header, has the focus, and can be left by going back", async ({
  page,
}) => {
  await visit(page, "member", "settings");
  await page.getByRole("link", { name: "Signing in" }).press("Enter");
  const section = page.locator("#security");
  await expect(section).toBeFocused();
  expect((await section.boundingBox())?.y).toBeGreaterThan(64);
  await page.goBack();
  await expect.poll(() => page.evaluate(() => scrollY)).toBe(0);
});

test("a reload of an event keeps how far down it was", async ({ page }) => {
  await visit(page, "member", "EVENT");
  await expect(page.getByRole("heading", { name: "Who is in" })).toBeVisible();
  await page.evaluate(() => scrollTo(0, 400));
  await page.reload();
  await expect.poll(() => page.evaluate(() => scrollY)).toBeGreaterThan(300);
});

test("of two quick presses on a heart the last one counts", async ({ page }) => {
  const likes = page.waitForResponse(/\/users\/.*\/likes/);
  await visit(page, "member", "EVENT");
  await (await likes).finished();
  const heart = page.getByRole("button", { name: /^Like / });
  const statuses: number[] = [];
  let pressedTwice = (): void => undefined;
  const isPressedTwice = new Promise<void>((resolve) => (pressedTwice = resolve));
  let isFirst = true;
  await page.route(/\/api\/interactions\/events\/.*\/likes(\/|$)/, async (route) => {
    if (isFirst) {
      isFirst = false;
      await isPressedTwice;
    }
    const response = await route.fetch();
    statuses.push(response.status());
    await route.fulfill({ response });
  });
  await heart.click();
  await heart.click();
  pressedTwice();
  await expect.poll(() => statuses.toSorted()).toEqual([200, 201]);
});

test("a like that is made or taken back already counts as done", async ({ page }) => {
  const likes = page.waitForResponse(/\/users\/.*\/likes/);
  await visit(page, "member", "EVENT");
  await (await likes).finished();
  const heart = page.getByRole("button", { name: /^Like / });
  const was = await heart.getAttribute("aria-pressed");
  // Each request arrives twice, and the second is answered.
  await page.route(/\/events\/.*\/likes/, async (route) => {
    if (route.request().method() !== "GET") await route.fetch();
    await route.continue();
  });
  for (const now of [String(was !== "true"), String(was)]) {
    const counted = page.waitForResponse((one) => /\/events\/.*\/likes\?/.test(one.url()));
    await heart.click();
    await counted;
    await expect(heart).toHaveAttribute("aria-pressed", now);
  }
});

test("a first page whose script stays away says so", async ({ page }) => {
  await page.route("**/SignInPage*", (route) => route.fulfill({ status: 404 }));
  await page.goto("/en/sign-in");
  await expect(page.getByRole("link", { name: /Try again/ })).toBeVisible();
});

test("the way back from a guest ends at that guest", async ({ page }) => {
  await signIn(page, "member");
  const found = await page.request.get("/api/events/search?status=COMPLETED&limit=1");
  await page.goto(`/en/events/${(await found.json()).items[0].eventId}`);
  const guests = page.getByRole("region", { name: "Who is in" });
  await leaveAndReturn(page, guests.getByRole("link").first());
});

test("a phone's filters are still open on the way back", async ({ page }) => {
  await page.setViewportSize({ width: 360, height: 700 });
  await page.goto("/en/explore");
  await page.getByText("Filters").click();
  await leaveAndReturn(page, page.locator("article a").first());
  await expect(page.getByRole("link", { name: "This weekend" })).toBeVisible();
});

test("filters that cannot be read are shown as they were written, and can be removed", async ({
  page,
}) => {
  await page.goto("/en/explore?when=x&price=abc&startDate=soon");
  await expect(page.getByText("Something in this address cannot be read.")).toBeVisible();
  for (const value of ["x", "abc", "soon"]) {
    await page.getByRole("link", { name: `Remove ${value}`, exact: true }).click();
  }
  await expect(page.locator("article").first()).toBeVisible();
});

test("the way back from a new event is not lost to the saving of its draft", async ({
  browser,
}) => {
  const page = await newcomer(browser, "Organization", Date.now().toString(36));
  await page.goto("/en/explore");
  await page.getByRole("link", { name: "New event" }).click();
  await page.getByRole("textbox", { name: "Title" }).fill("Left at once");
  await page.evaluate(() => history.back());
  await expect(page.getByRole("link", { name: /^Cesena \d/ })).toBeVisible();
});
