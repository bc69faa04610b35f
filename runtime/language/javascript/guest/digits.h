// Hexadecimal and base64 text, whose digits have 4 and 6 bits. In JavaScript, a megabyte takes seconds.
#pragma once
#include <stddef.h>
#include <stdint.h>

enum digit_bits { HEX = 4, BASE64 = 6 };

// digits_encode writes at most 2 * size + 2 characters, and returns their number.
size_t digits_encode(char *text, const uint8_t *bytes, size_t size, enum digit_bits bits);

// digits_decode writes at most size bytes, and returns their number. As in Node.js, hexadecimal text ends at
// the first other character. Base64 accepts both alphabets, skips other characters, and ends at the first "=".
size_t digits_decode(uint8_t *bytes, const char *text, size_t size, enum digit_bits bits);
