// The loops of PBKDF2 and scrypt. CPython has them only in OpenSSL, and in Python they would take a hundred times as long.
#pragma once
#include <stdbool.h>
#include <stdint.h>

// Turns U_1 of PBKDF2 with HMAC-SHA-256 into its block T (RFC 8018, 5.2). The key is padded as for HMAC.
void pbkdf2_sha256_block(const uint8_t key[64], uint8_t block[32], uint32_t iterations);
// Applies scryptROMix (RFC 7914, 5) to 128 * r bytes. It returns false if it lacks memory.
bool scrypt_mix(uint32_t *block, uint32_t r, uint32_t n);
