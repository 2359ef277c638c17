"""Draws the QR codes of tickets."""

import io

import zxingcpp
from PIL import Image

# Large enough that a phone's screen does not blur the modules.
PIXELS_PER_MODULE = 10


def svg(url: str) -> str:
    """Return a QR code as SVG."""
    return _barcode(url).to_svg()


def png(url: str) -> bytes:
    """Return a QR code as an opaque PNG. Its white margin keeps it scannable on a dark page."""
    pixels = _barcode(url).to_image(scale=PIXELS_PER_MODULE, add_quiet_zones=True)
    output = io.BytesIO()
    Image.fromarray(pixels).convert("1").save(output, "PNG")
    return output.getvalue()


def _barcode(url: str) -> zxingcpp.Barcode:
    return zxingcpp.create_barcode(url, zxingcpp.BarcodeFormat.QRCode, ec_level="M")
