/** Sound and vibration for verdicts, so that staff need not look at the screen. */

export type Tone = "good" | "warn" | "bad";

/** `pattern` alternates signal and pause, in milliseconds. `pitch` is in hertz. */
const SIGNALS: Record<Tone, { pattern: number[]; pitch: number }> = {
  good: { pattern: [120], pitch: 1_320 },
  warn: { pattern: [100, 80, 100], pitch: 660 },
  bad: { pattern: [600], pitch: 220 },
};

let audio: AudioContext | undefined;

/** Enables sound. Browsers allow this only in the handler of a tap or a key press. */
export function enableSound(): void {
  // Lockdown Mode on iOS removes Web Audio.
  if (!("AudioContext" in globalThis)) return;
  audio ??= new AudioContext();
  if (audio.state !== "running") audio.resume().catch(() => undefined);
}

export function signal(tone: Tone): void {
  const { pattern, pitch } = SIGNALS[tone];
  if (navigator.userActivation?.hasBeenActive) navigator.vibrate?.(pattern);
  if (audio?.state !== "running") return;
  let start = audio.currentTime;
  for (const [index, duration] of pattern.entries()) {
    const end = start + duration / 1_000;
    if (index % 2 === 0) beep(audio, pitch, start, end);
    start = end;
  }
}

function beep(context: AudioContext, frequency: number, start: number, end: number): void {
  const oscillator = new OscillatorNode(context, { type: "square", frequency });
  oscillator.connect(new GainNode(context, { gain: 0.3 })).connect(context.destination);
  oscillator.start(start);
  oscillator.stop(end);
}
