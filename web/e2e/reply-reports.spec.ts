/** Tests the report of an organizer's reply to a review. */
import { expect, test } from "@playwright/test";

test("a reply is reported as the organizer's profile, with a contact address on 404", async ({
  page,
}) => {
  const search = await page.request.get("/api/events/search?status=COMPLETED&title=Pompelmo");
  const { eventId, creatorId } = (await search.json()).items[0];
  const path = `/api/interactions/events/${eventId}/reviews`;
  const reviews = await (await page.request.get(path)).json();
  const [review] = reviews.items;
  review.reply = { userId: creatorId, text: "An insult", createdAt: review.createdAt };
  await page.route(`**${path}?*`, (route) => route.fulfill({ json: reviews }));
  await page.route("**/moderation/reports", (route) => route.fulfill({ status: 404, json: {} }));

  await page.goto(`/en/events/${eventId}`);
  await page.getByRole("button", { name: "Report reply" }).first().click();
  const dialog = page.getByRole("dialog", { name: "Report reply" });
  await dialog.getByLabel("Reason").selectOption("harassment");
  await dialog.locator("[name=name]").fill("Ada Rossi");
  await dialog.locator("[name=email]").fill("ada@example.com");
  await dialog.getByRole("checkbox").check();
  const request = page.waitForRequest("**/moderation/reports");
  await dialog.getByRole("button", { name: "Send report" }).click();

  expect((await request).postDataJSON()).toMatchObject({
    targetType: "profile",
    targetId: creatorId,
    explanation: expect.stringContaining("An insult"),
  });
  await expect(dialog.locator("a[href^='mailto:']")).toBeVisible();
});
