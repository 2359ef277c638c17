/** Reads the code in a ticket's QR code, as specified in docs/ticket-codes.md. */

/** A ticket that is presented for check-in. */
export interface Code {
  /** For a code that only the server can resolve, this is the code itself. */
  ticketId: string;
  /** The signed, short or outside code, if one was presented. */
  text?: string;
  /** Absent for a bare ticket ID, which the server rejects once the code has been reissued. */
  generation?: number;
}

const CODE_LENGTH = 134;
const ALPHABET = "0123456789ABCDEFGHIJKLNOPRSTUVWX";
// The last symbol ends with a padding bit, which must be zero.
const CODE = new RegExp(`^2[${ALPHABET}]{${CODE_LENGTH - 2}}[02468ACEGIKNPSUW]$`);
const SHORT_CODE = /^[2-9ACDEFGHJKMNPQRTVWXY]{12}$/;
const OUTSIDE_CODE = /^[ -~]{4,500}$/;
/** What the digits 0 to 9 become if the layouts of a hand scanner and its host differ. */
const DIGIT_ROWS = [
  "0123456789",
  ")!@#$%^&*(", // US, with Shift
  '=!"§$%&/()', // German, with Shift
  '=!"£$%&/()', // Italian, with Shift
  '=!"·$%&/()', // Spanish, with Shift
  "À&É\"'(-È_Ç", // French
  "À&É\"'(§È!Ç", // Belgian, and French on macOS
];

/** Returns the unverified code or the ticket ID in a scanned text, or `null` if it has neither. */
export function parseTicketCode(scanned: string): Code | null {
  const typed = scanned.trim().slice(-CODE_LENGTH).toUpperCase();
  const candidates = DIGIT_ROWS.map((row) => correctLayout(typed, row));
  const text = candidates.find((candidate) => CODE.test(candidate));
  if (text) return decode(text);
  const ticketId = /ticket_[\w-]+/.exec(scanned)?.[0];
  return ticketId ? { ticketId } : null;
}

/**
 * Returns a scanned or typed code for a check-in by an account, or `null`.
 *
 * Any other text can be the code of an outside ticket, but only at a known event.
 */
export function parseEntry(text: string, hasEvent: boolean): Code | null {
  const code = parseTicketCode(text);
  const other = (hasEvent ? parseOutsideCode(text) : undefined) ?? parseShortCode(text);
  return code ?? (other ? { ticketId: other, text: other } : null);
}

/** Returns the form in which the codes of other platforms are compared, if the text can be one. */
export function parseOutsideCode(scanned: string): string | undefined {
  const code = scanned.trim();
  return OUTSIDE_CODE.test(code) ? code.toUpperCase() : undefined;
}

/** Returns the printed form of a typed short code. Case, spaces and hyphens are ignored. */
export function parseShortCode(typed: string): string | undefined {
  const symbols = typed.replace(/[\s-]/g, "").toUpperCase();
  return SHORT_CODE.test(symbols) ? symbols.replace(/(.{4})(.{4})/, "$1-$2-") : undefined;
}

function correctLayout(typed: string, digitRow: string): string {
  const mistyped = `${digitRow}QYZ`;
  return typed.replace(/./g, (symbol) => "0123456789AWW"[mistyped.indexOf(symbol)] ?? symbol);
}

/** Returns the key ID and the Ed25519 signature in the `text` of a parsed code. */
export function signatureOf(text: string): { keyId: string; signature: Uint8Array<ArrayBuffer> } {
  const hex = payloadHex(text);
  const bytes = hex.slice(38).match(/../g) ?? [];
  return {
    keyId: String(parseInt(hex.slice(0, 4), 16)),
    signature: Uint8Array.from(bytes, (byte) => parseInt(byte, 16)),
  };
}

function decode(text: string): Code {
  const hex = payloadHex(text);
  const uuid = hex.slice(4, 36).replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  return { ticketId: `ticket_${uuid}`, generation: parseInt(hex.slice(36, 38), 16), text };
}

/** Returns the payload: key ID (2 bytes), ticket UUID (16), generation (1) and signature (64). */
function payloadHex(text: string): string {
  const bits = text
    .slice(1)
    .replace(/./g, (symbol) => ALPHABET.indexOf(symbol).toString(2).padStart(5, "0"));
  return bits.slice(0, -1).replace(/.{4}/g, (nibble) => parseInt(nibble, 2).toString(16));
}
