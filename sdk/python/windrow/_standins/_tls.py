"""What packages for HTTP expect of Python's TLS, and the runtime's module ssl lacks. The host does TLS."""

from __future__ import annotations

import ssl
import sys
import types


def complete() -> None:
    """Adds the module ``_ssl``, from which truststore reads a constant, and the paths of certificates, which must be texts."""
    if "_ssl" not in sys.modules:
        sys.modules["_ssl"] = low = types.ModuleType("_ssl")
        low.ENCODING_PEM, low.ENCODING_DER = 1, 2  # type: ignore[attr-defined]
    paths = ssl.DefaultVerifyPaths
    if paths.openssl_cafile is None:
        paths.openssl_cafile = paths.openssl_capath = ""
