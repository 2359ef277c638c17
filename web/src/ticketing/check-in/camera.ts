/** Decodes QR codes from the camera, natively where possible and with a bundled decoder elsewhere. */

interface Detector {
  detect(video: HTMLVideoElement): Promise<{ rawValue: string }[]>;
}

interface DetectorConstructor {
  new (options: { formats: string[] }): Detector;
  getSupportedFormats(): Promise<string[]>;
}

const FORMAT = "qr_code";

export async function createDetector(): Promise<Detector> {
  const Native = (window as { BarcodeDetector?: DetectorConstructor }).BarcodeDetector;
  const formats = await Native?.getSupportedFormats().catch((): string[] => []);
  return Native && formats?.includes(FORMAT)
    ? new Native({ formats: [FORMAT] })
    : bundledDetector();
}

/** Returns a JavaScript QR decoder whose `detect` rejects if the frame contains no code. */
function bundledDetector(): Detector {
  const canvas = document.createElement("canvas");
  const context = canvas.getContext("2d", { willReadFrequently: true });
  return {
    async detect(video) {
      const { default: decodeQR } = await import("qr/decode.js");
      if (!context) return [];
      canvas.width = video.videoWidth;
      canvas.height = video.videoHeight;
      context.drawImage(video, 0, 0);
      return [{ rawValue: decodeQR(context.getImageData(0, 0, canvas.width, canvas.height)) }];
    },
  };
}
