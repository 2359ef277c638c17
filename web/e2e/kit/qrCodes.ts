/** Reads QR codes as a scanner sees them on the screen. */
import type { Locator, Page } from "@playwright/test";
import decodeQR from "qr/decode.js";

/** Returns the text of the QR code in an element's screenshot. An inverted code is an error. */
export async function scanScreenshot(element: Locator): Promise<string> {
  return scanImage(element.page(), await element.screenshot());
}

/** Returns the text of the QR code in a PNG image. `page` only decodes the PNG. */
export async function scanImage(page: Page, png: Buffer): Promise<string> {
  const image = await page.evaluate(async (content) => {
    const picture = Object.assign(new Image(), { src: `data:image/png;base64,${content}` });
    await picture.decode();
    const { width, height } = picture;
    const context = new OffscreenCanvas(width, height).getContext("2d");
    context?.drawImage(picture, 0, 0);
    const pixels = context?.getImageData(0, 0, width, height).data ?? [];
    return {
      width,
      height,
      bytes: Array.from(pixels, (byte) => String.fromCharCode(byte)).join(""),
    };
  }, png.toString("base64"));
  return decodeQR({ ...image, data: Buffer.from(image.bytes, "latin1") });
}
