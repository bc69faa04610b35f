"""Makes thumbnails, and signs them so that others can check where they come from."""

import io
from dataclasses import dataclass

from cryptography.hazmat.primitives.serialization import load_pem_private_key
from PIL import Image, ImageOps

from windrow import secret, task


@dataclass
class Thumbnail:
    width: int
    height: int
    jpeg: bytes
    signature: bytes  # of jpeg, with Ed25519


@task(secrets=["signing-key"])
def thumbnail(picture: bytes, size: int = 200) -> Thumbnail:
    """Shrinks a picture until it fits into a square with the given side, in pixels."""
    image = ImageOps.exif_transpose(Image.open(io.BytesIO(picture))).convert("RGB")
    image.thumbnail((size, size))
    jpeg = io.BytesIO()
    image.save(jpeg, "JPEG", quality=85)
    key = load_pem_private_key(secret("signing-key").encode(), password=None)
    return Thumbnail(image.width, image.height, jpeg.getvalue(), key.sign(jpeg.getvalue()))
