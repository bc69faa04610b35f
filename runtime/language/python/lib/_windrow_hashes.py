"""The functions of hashlib that CPython takes from OpenSSL, which the core lacks."""

import hashlib
import hmac

import _windrow

_MAX_MEMORY = 32 << 20  # OpenSSL's default for scrypt


def pbkdf2_hmac(hash_name, password, salt, iterations, dklen=None):
    """Password based key derivation function 2 (PKCS #5 v2.0) with HMAC as pseudorandom function."""
    if iterations < 1:
        raise ValueError("iteration value must be greater than 0.")
    if dklen is not None and dklen < 1:
        raise ValueError("key length must be greater than 0.")
    password, salt = bytes(memoryview(password)), bytes(memoryview(salt))
    keyed = hmac.new(password, digestmod=hash_name)

    def digest(data):
        mac = keyed.copy()
        mac.update(data)
        return mac.digest()

    def block(last):
        if keyed.name == "hmac-sha256":
            key = hashlib.sha256(password).digest() if len(password) > 64 else password
            return _windrow.pbkdf2_block(key.ljust(64, b"\0"), last, iterations)
        total = int.from_bytes(last)
        for _ in range(iterations - 1):
            total ^= int.from_bytes(last := digest(last))
        return total.to_bytes(len(last))

    length = dklen or keyed.digest_size
    return b"".join(
        block(digest(salt + (number + 1).to_bytes(4))) for number in range(-(-length // keyed.digest_size))
    )[:length]


def scrypt(password, *, salt, n, r, p, maxmem=0, dklen=64):
    """scrypt password-based key derivation function (RFC 7914)."""
    if n < 2 or n & (n - 1):
        raise ValueError("n must be a power of 2.")
    if not 0 <= maxmem < 2**31 - 1 or not 0 < dklen < 2**31 - 1:
        raise ValueError("maxmem and dklen must be positive and smaller than 2147483647")
    if r < 1 or p < 1 or n.bit_length() > 16 * r or 128 * r * (n + 2 + p) > (maxmem or _MAX_MEMORY):
        raise ValueError("Invalid parameter combination for n, r, p, maxmem.")
    size = 128 * r
    blocks = pbkdf2_hmac("sha256", password, salt, 1, p * size)
    mixed = b"".join(_windrow.scrypt_block(blocks[at : at + size], n) for at in range(0, len(blocks), size))
    return pbkdf2_hmac("sha256", password, mixed, 1, dklen)


def install():
    """Adds both to hashlib."""
    hashlib.pbkdf2_hmac, hashlib.scrypt = pbkdf2_hmac, scrypt
    hashlib.__all__ += ("pbkdf2_hmac", "scrypt")
