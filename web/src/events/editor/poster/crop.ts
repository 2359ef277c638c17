/** Geometry for cropping an image to a poster. */
export interface Crop {
  /** The zoom factor. 1 selects the largest area that fits the image. */
  zoom: number;
  /** `x` and `y` position the crop area between the image's edges, from 0 to 1. */
  x: number;
  y: number;
}

export interface Size {
  width: number;
  height: number;
}

export const POSTER = { width: 1_440, height: 1_800 };
const MAX_ZOOM = 4;

/** Returns the crop area in image pixels, with the poster's aspect ratio. */
export function cropRect({ width, height }: Size, { zoom, x, y }: Crop) {
  const scale = Math.min(width / POSTER.width, height / POSTER.height) / zoom;
  const size = { width: POSTER.width * scale, height: POSTER.height * scale };
  return { left: (width - size.width) * x, top: (height - size.height) * y, ...size };
}

/** Pans and zooms a crop. `right` and `down` are fractions of the crop area's size. */
export function adjustCrop(
  picture: Size,
  crop: Crop,
  right: number,
  down: number,
  zoomFactor = 1,
): Crop {
  const zoom = clamp(crop.zoom * zoomFactor, 1, MAX_ZOOM);
  const { width, height } = cropRect(picture, { ...crop, zoom });
  const step = (fraction: number, cropLength: number, imageLength: number) =>
    imageLength - cropLength < 1 ? 0 : (fraction * cropLength) / (imageLength - cropLength);
  return {
    zoom,
    x: clamp(crop.x + step(right, width, picture.width), 0, 1),
    y: clamp(crop.y + step(down, height, picture.height), 0, 1),
  };
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value));
}
