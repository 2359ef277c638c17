/** Works a box office on a paired phone. */
import { expect, type Browser, type Locator, type Page } from "@playwright/test";

/** Opens a pairing link on a new phone without an account, and waits until it can work offline. */
export async function pairPhone(browser: Browser, pairingUrl: string): Promise<Page> {
  const viewport = { width: 390, height: 844 };
  const context = await browser.newContext({ serviceWorkers: "allow", viewport, hasTouch: true });
  const phone = await context.newPage();
  await phone.goto(`/door${new URL(pairingUrl).hash}`);
  await press(phone, "Pair this device");
  await expect(phone.getByText("Updated just now")).toBeVisible();
  await expect(phone.getByText("Not ready for offline use")).toBeHidden({ timeout: 60_000 });
  return phone;
}

export function press(scope: Page | Locator, name: string): Promise<void> {
  return scope.getByRole("button", { name, exact: true }).click();
}

export async function expectResult(phone: Page, text: string | RegExp): Promise<void> {
  await expect(phone.getByRole("region", { name: "Box office result" })).toContainText(text);
}

export async function expectUploaded(phone: Page): Promise<void> {
  await expect(phone.getByText("unsynced box office")).toBeHidden();
}

/** Opens a shift. Online, the device has its offline allotment afterwards. */
export async function openShift(phone: Page, cashier: string, openingFloat: number): Promise<void> {
  await press(phone, "Sell");
  await phone.getByLabel("Cashier").fill(cashier);
  await phone.getByLabel("Float").fill(String(openingFloat));
  await press(phone, "Open shift");
  await expectResult(phone, "Shift opened");
  await expectUploaded(phone);
}

/** Sells one to four tickets of a type. */
export async function sell(phone: Page, type: string, count: number, tender: "Cash" | "Card") {
  await press(phone.getByRole("group", { name: type, exact: true }), String(count));
  await press(phone, tender);
  await expectResult(phone, `${count} × ${type} · ${tender}`);
}

export async function openShiftMenu(phone: Page, item: string): Promise<Locator> {
  await press(phone, "Shift");
  await press(phone, item);
  return phone.getByRole("dialog");
}

/** Asks to void the latest payment whose description contains `payment`. */
export async function requestVoid(phone: Page, payment: string, reason: string): Promise<void> {
  const dialog = await openShiftMenu(phone, "Sales and voids");
  await press(dialog.getByRole("listitem").filter({ hasText: payment }).first(), "Void");
  await dialog.getByLabel("Reason").fill(reason);
  await press(dialog, "Request void");
  await expectResult(phone, "Void requested");
}

/** Approves the only pending void on a lead's phone. */
export async function approveVoid(lead: Page, name: string): Promise<void> {
  await press(lead, "1 void to approve");
  await lead.getByLabel("Your name").fill(name);
  await press(lead, "Approve");
  await expect(lead.getByRole("dialog")).toBeHidden();
}

export async function closeShift(phone: Page, counted: number): Promise<void> {
  const dialog = await openShiftMenu(phone, "Close shift");
  await dialog.getByLabel("Cash in the drawer").fill(String(counted));
  await press(dialog, "Continue");
  await press(dialog, "Confirm count");
  await expectResult(phone, "Shift closed");
}

/** Returns the amount next to a label in the result of a shift, such as `Expected`. */
export function shiftFigure(scope: Page | Locator, label: string): Locator {
  return scope.locator(`dt:text-is("${label}") + dd`);
}
