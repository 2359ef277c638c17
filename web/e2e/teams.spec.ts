/** Follows a manager from the invitation email to the removal from the team. */
import { expect, test } from "@playwright/test";
import { PASSWORD, signUp } from "./kit/accounts";
import { api, session } from "./kit/api";
import { mailedLink, verifyEmail } from "./kit/mail";

test("an invited manager edits an event, cannot see payouts, and is removed", async ({
  browser,
}) => {
  test.setTimeout(180_000);
  const runId = `t${Date.now().toString(36)}`;
  const email = `member-${runId}@example.com`;
  const organizer = await signUp(browser, "Organization", runId);
  const manager = await (await browser.newContext()).newPage();
  await verifyEmail(organizer, `organization-${runId}@example.com`);
  const organizationId = (await session(organizer)).id;
  const event = JSON.stringify({
    creatorId: organizationId,
    status: "PUBLISHED",
    title: `Opening ${runId}`,
    unlisted: true,
    location: { name: "Teatro Brina", city: "Cesena" },
    date: "2099-06-01T20:00:00",
  });
  const poster = { name: "flyer.png", mimeType: "image/png", buffer: await organizer.screenshot() };
  const { eventId } = await api(organizer, "POST", "events/", { multipart: { event, poster } });
  const navigation = manager.getByRole("navigation", { name: "Organizer workspace" });

  await test.step("the organizer invites a manager", async () => {
    await organizer.goto("/en/organizer/team");
    await organizer.getByRole("button", { name: "Invite member" }).click();
    await organizer.getByLabel("Email", { exact: true }).fill(email);
    await organizer.getByRole("radio", { name: /^Manager/ }).check();
    await organizer.getByRole("button", { name: "Send invitation" }).click();
    const pending = organizer.getByRole("region", { name: "Pending invitations" });
    await expect(pending).toContainText(email);
  });

  await test.step("the manager creates an account and joins on one screen", async () => {
    await manager.goto(await mailedLink(organizer, email, /invitations\/accept#/));
    await manager.getByLabel("Full name").fill(`member-${runId}`);
    await manager.getByLabel("Password", { exact: true }).fill(PASSWORD);
    await manager.getByRole("button", { name: "Create account and join" }).click();
    await expect(manager).toHaveURL("/en/organizer");
    await expect(manager.getByText(`Working for organization-${runId}`)).toBeVisible();
    const [, claims = ""] = (await session(manager)).accessToken.split(".");
    expect(JSON.parse(Buffer.from(claims, "base64url").toString()).email_verified).toBe(true);
  });

  await test.step("the manager edits the event", async () => {
    await navigation.getByRole("link", { name: "Events" }).click();
    await manager.getByRole("link", { name: "Edit", exact: true }).click();
    await manager.getByLabel("Title", { exact: true }).fill(`Closing ${runId}`);
    await manager.getByRole("button", { name: "Save changes" }).click();
    await expect(manager.getByRole("heading", { level: 1 })).toHaveText(`Closing ${runId}`);
    expect(await api(organizer, "GET", `events/${eventId}`)).toMatchObject({
      title: `Closing ${runId}`,
      creatorId: organizationId,
    });
  });

  await test.step("the manager cannot see payouts", async () => {
    await manager.goto("/en/organizer/payouts");
    await expect(manager).toHaveURL("/en/organizer/events");
    await expect(navigation.getByRole("link", { name: "Orders" })).toBeVisible();
    await expect(navigation.getByRole("link", { name: /Payouts|Team/ })).toHaveCount(0);
  });

  await test.step("the organizer sees the edit in the audit log", async () => {
    await organizer.getByRole("link", { name: "Audit log" }).click();
    const entry = organizer.getByRole("row", { name: /^Event edited/ });
    await expect(entry).toContainText(`member-${runId}`);
    await expect(entry.getByText("Show ID")).toHaveCount(0);
    await organizer.goBack();
  });

  await test.step("the manager is removed and loses access", async () => {
    await organizer.reload();
    await organizer.getByRole("button", { name: `Remove member-${runId}` }).click();
    await organizer.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
    await expect(organizer.getByText(/^No members yet/)).toBeVisible();
    // Services cache a membership for a few seconds. Each visit to the orders sends a request.
    await expect(async () => {
      for (const name of ["Orders", "Events"]) {
        if (manager.url().endsWith("/teams")) break;
        await navigation.getByRole("link", { name }).click({ timeout: 2_000 });
        await expect(manager.getByRole("heading", { level: 1, name })).toBeVisible({
          timeout: 2_000,
        });
      }
      await expect(manager).toHaveURL("/en/teams", { timeout: 1_000 });
    }).toPass({ timeout: 30_000 });
    await expect(manager.getByText(/^You.re no longer in the team/)).toBeVisible();
    await manager.goto(`/en/events/${eventId}/edit`);
    await expect(manager).toHaveURL("/en/forbidden");
  });
});
