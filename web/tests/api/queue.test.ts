import { expect, test } from "vitest";
import { queued } from "@/api/queue";

test("a change waits for the one before it of the same thing, even one that fails, and for no other", async () => {
  const sent: string[] = [];
  let fail = (): void => undefined;
  const slow = new Promise<void>((_resolve, reject) => (fail = reject));
  const first = queued("a", () => slow).catch(() => undefined);
  const second = queued("a", async () => sent.push("a"));
  await queued("b", async () => sent.push("b"));
  expect(sent).toEqual(["b"]);
  fail();
  await Promise.all([first, second]);
  expect(sent).toEqual(["b", "a"]);
});
