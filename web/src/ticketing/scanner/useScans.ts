/** Runs the scans of the scanner screen in order, and presents their results. */
import { onScopeDispose, shallowRef } from "vue";
import { enqueue } from "@/api/queue";
import { t } from "@/kit/language";
import { announce } from "@/kit/toasts";
import { withBarredWarning } from "@/ticketing/scanner/barred";
import { signal } from "@/ticketing/scanner/feedback";
import type { Config } from "@/ticketing/scanner/protocol";
import { redeem, undoRedemption } from "@/ticketing/scanner/redeeming";
import { describeRedemption } from "@/ticketing/scanner/redemptionResults";
import { describeOutcomes, type Result } from "@/ticketing/scanner/results";
import {
  countWalkIns,
  NotReadyError,
  scanTicket,
  undoScan,
  type Outcome,
  type ScanRequest,
} from "@/ticketing/scanner/scanning";
import { readDevice, StorageError } from "@/ticketing/scanner/store";

const ACCEPTED_DISPLAY_MS = 2_500;
const HISTORY_LENGTH = 3;

/** `onChange` is called after each action, whether or not the action was stored. */
export function useScans(config: () => Config, onChange: () => void) {
  /** The result that fills the screen, and its outcome if it is about one ticket. */
  const current = shallowRef<{ result: Result; outcome?: Outcome }>();
  /** The latest results, newest first. A fast queue can replace a result before it is read. */
  const history = shallowRef<Result[]>([]);
  /** The accepted scans of the latest action. */
  const undoable = shallowRef<Pick<Outcome, "scan">[]>([]);
  let closeTimer: ReturnType<typeof setTimeout> | undefined;

  function close(): void {
    clearTimeout(closeTimer);
    current.value = undefined;
  }

  function show(result: Result, outcome?: Outcome): void {
    close();
    current.value = { result, outcome };
    history.value = [result, ...history.value].slice(0, HISTORY_LENGTH);
    signal(result.tone);
    announce([result.title, result.subject, result.reason].filter(Boolean).join(". "));
    const { orderSize = 1, ticket } = outcome ?? {};
    const hasActions = orderSize > 1 || ticket?.addOns || ticket?.table?.balanceDue.amount;
    if (result.tone === "good" && !hasActions) closeTimer = setTimeout(close, ACCEPTED_DISPLAY_MS);
  }

  function showError(error: unknown): void {
    // The page explains why the device has stopped.
    if (error instanceof NotReadyError) return signal("bad");
    const reason = t(error instanceof StorageError ? "scanner.storageFull" : "problem.generic");
    show({ tone: "bad", icon: "alert", title: t("scanner.notSaved"), reason });
  }

  function run(action: () => Promise<void>): Promise<void> {
    // The previous guest's verdict must not be taken for the next guest's.
    close();
    return enqueue("scanner", () => action().catch(showError).finally(onChange));
  }

  function scan(...requests: ScanRequest[]): Promise<void> {
    return run(async () => {
      const outcomes: Outcome[] = [];
      undoable.value = [];
      for (const request of requests) {
        outcomes.push(await scanTicket(request));
        undoable.value = outcomes.filter(({ verdict }) => verdict === "accepted");
      }
      const [first, ...others] = outcomes;
      if (!first) return;
      const result = describeOutcomes(config(), [first, ...others]);
      const barredTickets = (await readDevice())?.barredTickets;
      show(withBarredWarning(result, outcomes, barredTickets), others.length ? undefined : first);
    });
  }

  function redeemAddOn(request: ScanRequest, addOnId: string): Promise<void> {
    return run(async () => {
      undoable.value = [];
      const outcome = await redeem(request, addOnId);
      if (outcome.verdict === "accepted") undoable.value = [outcome];
      show(describeRedemption(config(), outcome));
    });
  }

  function undo(): Promise<void> {
    // A scan that is still in progress must not become the target.
    const targets = undoable.value;
    undoable.value = [];
    return run(async () => {
      for (const { scan } of targets) await (scan.input.addOnId ? undoRedemption : undoScan)(scan);
      show({ tone: "warn", icon: "back", title: t("scanner.undone") });
    });
  }

  function addWalkIns(count: number): Promise<void> {
    return run(async () => {
      await countWalkIns(count);
      signal(count > 0 ? "good" : "warn");
    });
  }

  onScopeDispose(close);
  return { current, history, undoable, scan, redeemAddOn, undo, addWalkIns, close };
}
