/** Estimates the server's time on a device whose own clock may be wrong or may be changed. */

export interface Clock {
  /** Server time minus device time, in milliseconds. */
  offset: number;
  /** The corrected time of the last reading. */
  time: number;
}

const MIN_JUMP_MS = 5_000;
const LARGE_OFFSET_MS = 45 * 60_000;

/** This tab's previous reading, for comparing the wall clock with the monotonic clock. */
let previous: { offset: number; bootTime: number } | undefined;

/** Returns the clock after a response with `serverTime` to a request sent at `sentAt`. */
export function serverClock(serverTime: number, sentAt: number): Clock {
  previous = undefined;
  const latency = Math.round((performance.now() - sentAt) / 2);
  return { offset: serverTime + latency - Date.now(), time: serverTime };
}

/** Returns the current corrected time, which is never earlier than that of `clock`. */
export function readClock(clock: Clock): Clock {
  const wallTime = Date.now();
  const bootTime = Math.round(wallTime - performance.now());
  // A different offset means that another tab has already corrected the jump.
  const reading = previous?.offset === clock.offset ? previous : undefined;
  const jump = reading ? bootTime - reading.bootTime : 0;
  const offset = !reading && wasCorrected(clock, wallTime) ? 0 : clock.offset;
  const hasJumped = Math.abs(jump) >= MIN_JUMP_MS;
  const time = Math.max(clock.time, wallTime + offset - (hasJumped ? jump : 0));
  // Retain the reading until the correction is stored, because the caller's write can fail.
  if (!hasJumped) previous = { offset: time - wallTime, bootTime };
  return { offset: time - wallTime, time };
}

/**
 * Returns whether a wall clock that was far off now shows about the last corrected time.
 *
 * A slow phone that sleeps for about as long as its offset looks the same, but that is rarer.
 */
function wasCorrected({ offset, time }: Clock, wallTime: number): boolean {
  const size = Math.abs(offset);
  const elapsed = wallTime - time;
  return size >= LARGE_OFFSET_MS && elapsed > -size / 10 && elapsed < size / 2;
}

/**
 * Forgets the previous reading. Call this whenever the page is hidden.
 *
 * The monotonic clock stops while a phone sleeps, which would look like a jump of the wall clock.
 */
export function forgetReading(): void {
  previous = undefined;
}
