/** Prepares a flyer for upload. */

// Print files and photos often exceed the upload limit of 5 MB.
const MAX_SIDE = 2_200;
const QUALITY = 0.9;

/**
 * Converts an image to JPEG and scales it down if necessary, keeping its aspect ratio.
 * @throws {DOMException} if the file is not an image.
 */
export async function resizeForUpload(file: Blob): Promise<Blob> {
  const image = await createImageBitmap(file);
  const scale = Math.min(1, MAX_SIDE / Math.max(image.width, image.height));
  const canvas = new OffscreenCanvas(
    Math.ceil(image.width * scale),
    Math.ceil(image.height * scale),
  );
  const context = canvas.getContext("2d");
  if (!context) return file;
  // JPEG has no transparency.
  context.fillStyle = "white";
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = "high";
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas.convertToBlob({ type: "image/jpeg", quality: QUALITY });
}
