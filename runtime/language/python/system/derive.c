#include "derive.h"

#include <stdlib.h>
#include <string.h>

#define RIGHT __builtin_rotateright32

// The constants of SHA-256 (FIPS 180-4, 5.3.3 and 4.2.2).
static const uint32_t initial[8] = {
    0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19};
static const uint32_t rounds[64] = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2};

// Computes the state of SHA-256 after a block, which is in the first 16 words of w.
static void compress(const uint32_t before[8], uint32_t w[64], uint32_t after[8]) {
    uint32_t a = before[0], b = before[1], c = before[2], d = before[3], e = before[4], f = before[5], g = before[6], h = before[7];
    for (int i = 16; i < 64; i++) {
        uint32_t x = w[i - 15], y = w[i - 2];
        w[i] = w[i - 16] + (RIGHT(x, 7) ^ RIGHT(x, 18) ^ x >> 3) + w[i - 7] + (RIGHT(y, 17) ^ RIGHT(y, 19) ^ y >> 10);
    }
    for (int i = 0; i < 64; i++) {
        uint32_t t = h + (RIGHT(e, 6) ^ RIGHT(e, 11) ^ RIGHT(e, 25)) + ((e & f) ^ (~e & g)) + rounds[i] + w[i];
        uint32_t u = (RIGHT(a, 2) ^ RIGHT(a, 13) ^ RIGHT(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
        h = g, g = f, f = e, e = d + t, d = c, c = b, b = a, a = t + u;
    }
    const uint32_t last[8] = {a, b, c, d, e, f, g, h};
    for (int i = 0; i < 8; i++)
        after[i] = before[i] + last[i];
}

static uint32_t big_endian(const uint8_t *b) { return (uint32_t)b[0] << 24 | b[1] << 16 | b[2] << 8 | b[3]; }

void pbkdf2_sha256_block(const uint8_t key[64], uint8_t block[32], uint32_t iterations) {
    uint32_t inner[8], outer[8], sum[8], w[64];
    for (int pass = 0; pass < 2; pass++) {
        for (int i = 0; i < 16; i++)
            w[i] = big_endian(key + 4 * i) ^ (pass ? 0x5c5c5c5c : 0x36363636);
        compress(initial, w, pass ? outer : inner);
    }
    for (int i = 0; i < 8; i++)
        sum[i] = w[i] = big_endian(block + 4 * i), w[8 + i] = 0;
    w[8] = 0x80000000, w[15] = 8 * (64 + 32); // the padding after the key and a digest
    while (--iterations) {
        compress(inner, w, w);
        compress(outer, w, w);
        for (int i = 0; i < 8; i++)
            sum[i] ^= w[i];
    }
    for (int i = 0; i < 32; i++)
        block[i] = sum[i / 4] >> (24 - 8 * (i % 4));
}

#define QUARTER(a, b, c, d) \
    x[b] ^= RIGHT(x[a] + x[d], 25), x[c] ^= RIGHT(x[b] + x[a], 23), x[d] ^= RIGHT(x[c] + x[b], 19), x[a] ^= RIGHT(x[d] + x[c], 14)

// scryptBlockMix (RFC 7914, 4) with Salsa20/8.
static void block_mix(const uint32_t *from, uint32_t *to, uint32_t r) {
    const uint32_t *last = from + 16 * (2 * r - 1);
    for (uint32_t block = 0; block < 2 * r; block++) {
        uint32_t x[16], *out = to + 16 * (block / 2 + block % 2 * r);
        for (int i = 0; i < 16; i++)
            out[i] = x[i] = last[i] ^ from[16 * block + i];
        for (int round = 0; round < 4; round++) {
            QUARTER(0, 4, 8, 12), QUARTER(5, 9, 13, 1), QUARTER(10, 14, 2, 6), QUARTER(15, 3, 7, 11);
            QUARTER(0, 1, 2, 3), QUARTER(5, 6, 7, 4), QUARTER(10, 11, 8, 9), QUARTER(15, 12, 13, 14);
        }
        for (int i = 0; i < 16; i++)
            out[i] += x[i];
        last = out;
    }
}

bool scrypt_mix(uint32_t *block, uint32_t r, uint32_t n) {
    size_t words = 32 * r;
    uint32_t *table = calloc(n + 1, 4 * words);
    if (!table)
        return false;
    uint32_t *mixed = table + n * words;
    for (uint32_t i = 0; i < n; i++)
        block_mix(memcpy(table + i * words, block, 4 * words), block, r);
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t *earlier = table + block[words - 16] % n * words;
        for (size_t j = 0; j < words; j++)
            mixed[j] = block[j] ^ earlier[j];
        block_mix(mixed, block, r);
    }
    free(table);
    return true;
}
