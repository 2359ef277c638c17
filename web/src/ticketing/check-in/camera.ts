/** Decodes QR codes and Code 128 from the camera or a photo, natively or with bundled decoders. */

interface Detector {
  detect(source: HTMLVideoElement | ImageBitmap): Promise<{ rawValue: string }[]>;
}

interface DetectorConstructor {
  new (options: { formats: string[] }): Detector;
  getSupportedFormats(): Promise<string[]>;
}

type Decode = (image: ImageData) => Promise<string | undefined>;

/** The bundled decoder of each format. A ticket that has both formats is read by its QR code. */
const DECODERS: Record<string, Decode> = {
  async qr_code(image) {
    const { default: decodeQR } = await import("qr/decode.js");
    return decodeQR(image);
  },
  async code_128(image) {
    const { decodeCode128 } = await import("@/ticketing/check-in/code128");
    return decodeCode128(image);
  },
};

/** Returns a detector that uses the browser's own for each format that the browser supports. */
export async function createDetector(): Promise<Detector> {
  const Native = (window as { BarcodeDetector?: DetectorConstructor }).BarcodeDetector;
  const supported = await Native?.getSupportedFormats().catch((): string[] => []);
  const detectors = Object.entries(DECODERS).map(([format, decode]) =>
    Native && supported?.includes(format)
      ? new Native({ formats: [format] })
      : bundledDetector(decode),
  );
  return {
    async detect(source) {
      for (const detector of detectors) {
        const codes = await detector.detect(source).catch(() => []);
        if (codes.length) return codes;
      }
      return [];
    },
  };
}

/** Returns the text of the code in a photo or screenshot, or "" if none can be read. */
export async function readImage(file: Blob): Promise<string> {
  try {
    const [detector, image] = await Promise.all([createDetector(), createImageBitmap(file)]);
    return (await detector.detect(image))[0]?.rawValue ?? "";
  } catch {
    return "";
  }
}

/** Returns a detector whose `detect` can reject if the frame contains no code. */
function bundledDetector(decode: Decode): Detector {
  const canvas = document.createElement("canvas");
  const context = canvas.getContext("2d", { willReadFrequently: true });
  return {
    async detect(source) {
      if (!context) return [];
      canvas.width = "videoWidth" in source ? source.videoWidth : source.width;
      canvas.height = "videoHeight" in source ? source.videoHeight : source.height;
      context.drawImage(source, 0, 0);
      const rawValue = await decode(context.getImageData(0, 0, canvas.width, canvas.height));
      return rawValue ? [{ rawValue }] : [];
    },
  };
}
