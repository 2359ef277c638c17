/** Verifies a ticket code's signature without a connection. See docs/ticket-codes.md. */
import { signatureOf, type Code } from "@/ticketing/check-in/ticketCode";
import type { Config } from "@/ticketing/scanner/protocol";

type Bytes = Uint8Array<ArrayBuffer>;

/**
 * Returns the ID of the ticket type that a code was signed for.
 *
 * Returns `undefined` if the code is forged, belongs to another event, or uses a key or a ticket
 * type that the device does not have.
 */
export async function signedTypeId(
  { ticketId, generation, text }: Code,
  { event, ticketTypes, keys }: Config,
): Promise<string | undefined> {
  if (!text) return undefined;
  const { keyId, signature } = signatureOf(text);
  const publicKey = keys.find(({ kid }) => kid === keyId)?.x;
  if (!publicKey) return undefined;
  for (const { id: typeId } of ticketTypes) {
    const lines = ["eventonight-ticket", 2, keyId, ticketId, event.id, typeId, generation];
    const message = new TextEncoder().encode(lines.join("\n"));
    if (await verify(decodeBase64Url(publicKey), signature, message)) return typeId;
  }
  return undefined;
}

async function verify(publicKey: Bytes, signature: Bytes, message: Bytes): Promise<boolean> {
  try {
    const key = await crypto.subtle.importKey("raw", publicKey, "Ed25519", false, ["verify"]);
    return await crypto.subtle.verify("Ed25519", key, signature, message);
  } catch {
    // Web Crypto has no Ed25519 before Chrome 137 and Safari 17.
    const { verifyAsync } = await import("@noble/ed25519");
    return verifyAsync(signature, message, publicKey, { zip215: false });
  }
}

function decodeBase64Url(text: string): Bytes {
  const binary = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}
