/** Decodes Code 128 with ZXing. Its main module would add all other formats to the bundle. */
import BinaryBitmap from "@zxing/library/es2015/core/BinaryBitmap";
import GlobalHistogramBinarizer from "@zxing/library/es2015/core/common/GlobalHistogramBinarizer";
import Code128Reader from "@zxing/library/es2015/core/oned/Code128Reader";
import RGBLuminanceSource from "@zxing/library/es2015/core/RGBLuminanceSource";

type Pixels = Pick<ImageData, "width" | "height" | "data">;

/** Returns the text of a horizontal or vertical barcode near the image's centre, if there is one. */
export function decodeCode128({ width, height, data }: Pixels): string | undefined {
  const upright = new Uint8ClampedArray(width * height);
  const turned = new Uint8ClampedArray(width * height);
  for (let index = 0; index < upright.length; index++) {
    const green = data[index * 4 + 1] ?? 0;
    upright[index] = green;
    turned[(index % width) * height + Math.floor(index / width)] = green;
  }
  return decodeRows(upright, width, height) ?? decodeRows(turned, height, width);
}

function decodeRows(luminance: Uint8ClampedArray, width: number, height: number) {
  const source = new RGBLuminanceSource(luminance, width, height);
  try {
    return new Code128Reader()
      .decode(new BinaryBitmap(new GlobalHistogramBinarizer(source)))
      .getText();
  } catch {
    return undefined;
  }
}
