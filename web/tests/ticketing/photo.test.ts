import { readFileSync } from "node:fs";
import { encode } from "uqr";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { readImage } from "@/ticketing/check-in/camera";
import { parseTicketCode } from "@/ticketing/check-in/ticketCode";

const { ticketId, code } = JSON.parse(
  readFileSync(new URL("../../../tests/ticketing/tickets/codes.json", import.meta.url), "utf8"),
);
const LINK = `https://tickets.example/verify/${code}`;
const WIDTH = 640;
const HEIGHT = 480;

/** Returns the RGBA pixels of a grey photo with an off-centre QR code that is tilted by `angle`. */
function photoOf(text: string, angle = 0): Blob {
  const modules = text ? encode(text, { ecc: "M", border: 4 }).data : [];
  const pixels = new Uint8ClampedArray(WIDTH * HEIGHT * 4).fill(255);
  for (let index = 0; index < WIDTH * HEIGHT; index++) {
    const x = (index % WIDTH) - 200;
    const y = Math.floor(index / WIDTH) - 40;
    const column = Math.floor((x * Math.cos(angle) + y * Math.sin(angle)) / 6);
    const row = Math.floor((y * Math.cos(angle) - x * Math.sin(angle)) / 6);
    pixels.fill(modules[row]?.[column] ? 50 : 200, index * 4, index * 4 + 3);
  }
  return new Blob([pixels], { type: "image/x-rgba" });
}

/** The widths of the bars and spaces of "TK-48211907" in Code 128, from an independent encoder. */
const BARS = "2112142133111123311221321131413131212132122211321223121131412331112";

/** Returns a photo of that barcode, whose bars are vertical, or horizontal if it is turned. */
function barcodePhoto(isTurned: boolean): Blob {
  const modules = [...BARS].flatMap((width, index) => Array(Number(width)).fill(index % 2 === 0));
  const pixels = new Uint8ClampedArray(WIDTH * HEIGHT * 4).fill(255);
  for (let index = 0; index < WIDTH * HEIGHT; index++) {
    const position = isTurned ? HEIGHT - Math.floor(index / WIDTH) : index % WIDTH;
    pixels.fill(modules[Math.floor((position - 60) / 3)] ? 50 : 200, index * 4, index * 4 + 3);
  }
  return new Blob([pixels], { type: "image/x-rgba" });
}

/** Replaces the browser's image decoder and canvas, which Node.js lacks. The decoders are real. */
beforeEach(() => {
  let drawn = new Uint8ClampedArray();
  const context = {
    drawImage: (image: ImageData) => (drawn = image.data),
    getImageData: (_x: number, _y: number, width: number, height: number) => ({
      width,
      height,
      data: drawn,
    }),
  };
  vi.stubGlobal("window", {});
  vi.stubGlobal("document", { createElement: () => ({ getContext: () => context }) });
  vi.stubGlobal("createImageBitmap", async (file: Blob) => {
    if (!file.type.startsWith("image/")) throw new DOMException("", "InvalidStateError");
    return { width: WIDTH, height: HEIGHT, data: new Uint8ClampedArray(await file.arrayBuffer()) };
  });
});

afterEach(() => void vi.unstubAllGlobals());

it.each([0, 0.15])("finds the ticket in a photo that is tilted by %d radians", async (angle) => {
  expect(parseTicketCode(await readImage(photoOf(LINK, angle)))?.ticketId).toBe(ticketId);
});

it("reads nothing from a photo without a code, or from a file that is no image", async () => {
  expect(await readImage(photoOf(""))).toBe("");
  expect(await readImage(new Blob(["%PDF"], { type: "application/pdf" }))).toBe("");
});

it.each([
  [["qr_code"], "native result"],
  [["ean_13"], LINK],
])("uses a native detector with the formats %j only for QR codes", async (formats, expected) => {
  class BarcodeDetector {
    static getSupportedFormats = async () => formats;
    detect = async () => [{ rawValue: "native result" }];
  }
  vi.stubGlobal("window", { BarcodeDetector });
  expect(await readImage(photoOf(LINK))).toBe(expected);
});

it.each([false, true])(
  "reads Code 128 without a native detector (turned: %s)",
  async (isTurned) => {
    expect(await readImage(barcodePhoto(isTurned))).toBe("TK-48211907");
  },
);

it("reads Code 128 if the native detector knows only QR codes", async () => {
  class BarcodeDetector {
    static getSupportedFormats = async () => ["qr_code"];
    detect = async () => [];
  }
  vi.stubGlobal("window", { BarcodeDetector });
  expect(await readImage(barcodePhoto(false))).toBe("TK-48211907");
});
