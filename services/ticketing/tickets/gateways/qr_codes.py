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
    # Converting one pixel per module and scaling afterwards takes half the time.
    modules = Image.fromarray(_barcode(url).to_image(scale=1, add_quiet_zones=True)).convert("1")
    size = modules.width * PIXELS_PER_MODULE
    output = io.BytesIO()
    modules.resize((size, size), Image.Resampling.NEAREST).save(output, "PNG")
    return output.getvalue()


def _barcode(url: str) -> zxingcpp.Barcode:
    return zxingcpp.create_barcode(url, zxingcpp.BarcodeFormat.QRCode, ec_level="M")
