/** Tests navigation: scroll and focus restoration, network failures and deployments. */
import { expect, test, type Page } from "@playwright/test";
import { leaveAndReturn, resolvePath, visit, waitUntilLoaded } from "./kit/pages";
import { signUp, signIn } from "./kit/accounts";

test("going back from an event restores the position in a long list", async ({ page }) => {
  await visit(page, "visitor", "explore");
  await expect(page.locator("article")).toHaveCount(20);
  await page.getByRole("button", { name: "Show more" }).press("Enter");
  await leaveAndReturn(page, page.locator("article a").nth(25));
});

/** Polls a page until its HTML has content, which the server omits if a service is slow. */
async function waitForServerContent(page: Page, url: string): Promise<void> {
  await expect.poll(async () => (await page.request.get(url)).text()).toContain("<article");
}

for (const path of ["", "explore", "EVENT"]) {
  test(`nothing moves when the app replaces the server's content: /${path}`, async ({ page }) => {
    await page.setViewportSize({ width: 390, height: 844 });
    const url = `/en/${await resolvePath(page, path, "")}`;
    await waitForServerContent(page, url);
    const app = Promise.withResolvers<undefined>();
    await page.route("**/assets/index-*.js", (route) => app.promise.then(() => route.fallback()));
    await page.goto(url, { waitUntil: "commit" });
    const flyer = page.locator("article img").first();
    const boxes = () => Promise.all([page.locator("h1").boundingBox(), flyer.boundingBox()]);
    await expect(flyer).toBeVisible();
    await page.evaluate(() => Promise.all([...document.fonts].map((font) => font.load())));
    const before = await boxes();
    app.resolve(undefined);
    await waitUntilLoaded(page);
    expect(await boxes()).toEqual(before);
  });
}

test("a short link keeps the promoter and the code", async ({ page }) => {
  const response = await page.request.get("/api/events/search?other=upcoming&limit=1");
  const { shortPath, slug } = (await response.json()).items[0];
  await page.goto(`${shortPath}?ref=night-owl&code=FRIENDS`);
  await expect(page).toHaveURL(`/en/events/${slug}?ref=night-owl&code=FRIENDS`);
});

for (const path of ["", "explore", "explore?other=popular", "EVENT", "ORGANIZER"]) {
  test(`visitors use the API responses embedded in the HTML: /${path}`, async ({ page }) => {
    await waitForServerContent(page, `/en/${await resolvePath(page, path, "")}`);
    const requestedUrls: string[] = [];
    page.on("request", (request) => {
      if (request.resourceType() !== "image") requestedUrls.push(request.url());
    });
    await visit(page, "visitor", path);
    await expect(page.locator("article").first()).toBeVisible();
    const scripts = page.locator("script[data-path]");
    const embeddedUrls = await scripts.evaluateAll((elements) =>
      elements.map((script) => script.dataset.path),
    );
    expect(embeddedUrls).not.toEqual([]);
    const origin = new URL(page.url()).origin;
    expect(requestedUrls.filter((url) => embeddedUrls.includes(url.replace(origin, "")))).toEqual(
      [],
    );
  });
}

test("a filter that was chosen by keyboard keeps the focus", async ({ page }) => {
  await page.goto("/en/explore");
  const filter = page.getByRole("link", { name: /^Berlin \d/ });
  await filter.press("Enter");
  await expect(page.getByRole("link", { name: "Remove Berlin" })).toBeVisible();
  await expect(filter).toBeFocused();
});

test("navigating offline stays on the current page and shows an error", async ({
  page,
  context,
}) => {
  await visit(page, "visitor", "explore");
  await expect(page.locator("article").first()).toBeVisible();
  await context.setOffline(true);
  await page.getByRole("link", { name: "Sign in" }).click();
  await expect(page.getByText("You're offline.").first()).toBeVisible();
  await context.setOffline(false);
  await page.getByRole("link", { name: "Sign in" }).click();
  await expect(page.getByRole("heading", { name: "Sign in" })).toBeVisible();
});

test("a script missing after a deployment triggers a full load of the target page", async ({
  page,
}) => {
  await visit(page, "visitor", "explore");
  await expect(page.locator("article").first()).toBeVisible();
  await page.route("**/SignInPage*", (route) => route.fulfill({ status: 404 }), { times: 1 });
  await page.getByRole("link", { name: "Sign in" }).click();
  await expect(page.getByRole("heading", { name: "Sign in" })).toBeVisible();
});

test("scroll position and focus in a long list survive a reload", async ({ page }) => {
  await visit(page, "visitor", "explore");
  await expect(page.locator("article")).toHaveCount(20);
  await page.getByRole("button", { name: "Show more" }).press("Enter");
  const id = (await page.locator("article a").nth(25).getAttribute("id")) ?? "";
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

test("a render error shows the error page, and retrying recovers", async ({ page }) => {
  await visit(page, "visitor", "explore");
  const link = page.locator("article a").first();
  const title = await link.innerText();
  const path = await link.getAttribute("href");
  const url = `/api${path?.slice(3).split("?")[0]}`;
  const json = { ...(await (await page.request.get(url)).json()), timeZone: "Invalid/Zone" };
  await page.route(`**${url}`, (route) => route.fulfill({ json }), { times: 1 });
  await link.click();
  await expect(page.getByRole("heading", { name: "Something went wrong" })).toBeFocused();
  await page.getByRole("button", { name: "Try again" }).click();
  await expect(page.getByRole("heading", { name: title, level: 1 })).toBeVisible();
});

test("a missing event or user shows a not-found heading and a link to Explore", async ({
  page,
}) => {
  // An ID that matches another API route, such as `tags`, must not be treated as an event.
  expect((await page.request.get("/en/events/tags")).status()).toBe(404);
  for (const path of ["events", "users"]) {
    await page.goto(`/en/${path}/00000000-0000-4000-8000-000000000000`);
    const heading = page.getByRole("heading", {
      name: "This page is no longer available.",
      level: 1,
    });
    await expect(heading).toBeVisible();
    await expect(page).toHaveTitle(/no longer available/);
    await page.locator("main").getByRole("link", { name: "Explore" }).click();
    await expect(page.getByRole("heading", { name: "Explore" })).toBeFocused();
  }
});

test("a URL fragment scrolls to content that loads after the page", async ({ page }) => {
  await page.setViewportSize({ width: 360, height: 500 });
  const response = await page.request.get("/api/events/search?status=COMPLETED&limit=1");
  await page.goto(`/en/events/${(await response.json()).items[0].eventId}#reviews`);
  await expect(page.locator("#reviews")).toBeInViewport();
});

test("each settings section has its own URL", async ({ page }) => {
  await visit(page, "member", "settings");
  await page.getByRole("link", { name: "Security" }).press("Enter");
  await expect(page).toHaveURL(/settings\/security$/);
  await expect(page.locator("#security")).toBeVisible();
  await expect(page.locator("#profile")).toBeHidden();
  await page.goBack();
  await expect(page.locator("#profile")).toBeVisible();
});

test("reloading an event page restores the scroll position", async ({ page }) => {
  await visit(page, "member", "EVENT");
  await expect(page.getByRole("heading", { name: "Who's going" })).toBeVisible();
  await page.evaluate(() => scrollTo(0, 400));
  await page.reload();
  await expect.poll(() => page.evaluate(() => scrollY)).toBeGreaterThan(300);
});

test("a quick like and unlike are sent in order", async ({ page }) => {
  const likes = page.waitForResponse(/\/users\/.*\/likes/);
  await visit(page, "member", "EVENT");
  await (await likes).finished();
  const likeButton = page.getByRole("button", { name: /^Like / }).first();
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
  await likeButton.click();
  await likeButton.click();
  pressedTwice();
  await expect.poll(() => statuses.toSorted()).toEqual([200, 201]);
});

test("a duplicate like or unlike request is treated as a success", async ({ page }) => {
  const likes = page.waitForResponse(/\/users\/.*\/likes/);
  await visit(page, "member", "EVENT");
  await (await likes).finished();
  const likeButton = page.getByRole("button", { name: /^Like / }).first();
  const wasLiked = await likeButton.getAttribute("aria-pressed");
  // Send each write twice and give the page the second response.
  await page.route(/\/events\/.*\/likes/, async (route) => {
    if (route.request().method() !== "GET") await route.fetch();
    await route.continue();
  });
  for (const expected of [String(wasLiked !== "true"), String(wasLiked)]) {
    const counted = page.waitForResponse((response) =>
      /\/events\/.*\/likes\?/.test(response.url()),
    );
    await likeButton.click();
    await counted;
    await expect(likeButton).toHaveAttribute("aria-pressed", expected);
  }
});

test("the initial page shows a retry link when its script fails to load", async ({ page }) => {
  await page.route("**/SignInPage*", (route) => route.fulfill({ status: 404 }));
  await page.goto("/en/sign-in");
  await expect(page.getByRole("link", { name: /try again/ })).toBeVisible();
});

test("going back from an attendee's profile focuses that attendee's link", async ({ page }) => {
  await signIn(page, "member");
  const response = await page.request.get("/api/events/search?status=COMPLETED&limit=1");
  await page.goto(`/en/events/${(await response.json()).items[0].eventId}`);
  const guests = page.getByRole("region", { name: "Who's going" });
  await leaveAndReturn(page, guests.getByRole("link").first());
});

test("invalid filters in the URL are shown verbatim and can be removed", async ({ page }) => {
  await page.goto("/en/explore?when=x&price=abc&startDate=soon");
  await expect(page.getByText("This link is invalid.")).toBeVisible();
  for (const value of ["x", "abc", "soon"]) {
    await page.getByRole("link", { name: `Remove ${value}`, exact: true }).click();
  }
  await expect(page.locator("article").first()).toBeVisible();
});

test("autosaving a new draft does not cancel a back navigation", async ({ browser }) => {
  const page = await signUp(browser, "Organization", Date.now().toString(36));
  await page.goto("/en/explore");
  await page.getByRole("button", { name: "Your account" }).click();
  await page.getByRole("link", { name: "Create event" }).click();
  await page.getByRole("textbox", { name: "Title" }).fill("Left at once");
  await page.evaluate(() => history.back());
  await expect(page.getByRole("link", { name: /^Berlin \d/ })).toBeVisible();
});
