import { expect, test } from "vitest";
import { enqueue } from "@/api/queue";

test("a write waits only for earlier writes with the same key, even if they fail", async () => {
  const sent: string[] = [];
  let fail = (): void => undefined;
  const slow = new Promise<void>((_resolve, reject) => (fail = reject));
  const first = enqueue("a", () => slow).catch(() => undefined);
  const second = enqueue("a", async () => sent.push("a"));
  await enqueue("b", async () => sent.push("b"));
  expect(sent).toEqual(["b"]);
  fail();
  await Promise.all([first, second]);
  expect(sent).toEqual(["b", "a"]);
});
