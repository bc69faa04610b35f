#include "digits.h"

#include <string.h>

static const char *alphabet_of(enum digit_bits bits)
{
	return bits == HEX ? "0123456789abcdef" : "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
}

size_t digits_encode(char *text, const uint8_t *bytes, size_t size, enum digit_bits bits)
{
	const char *alphabet = alphabet_of(bits);
	unsigned mask = (1 << bits) - 1, held = 0, count = 0; // the last count bits of held are not written yet
	size_t n = 0;
	for (size_t i = 0; i < size; i++) {
		held = held << 8 | bytes[i];
		for (count += 8; count >= bits; count -= bits)
			text[n++] = alphabet[held >> (count - bits) & mask];
	}
	if (count)
		text[n++] = alphabet[held << (bits - count) & mask];
	while (bits == BASE64 && n % 4)
		text[n++] = '=';
	return n;
}

size_t digits_decode(uint8_t *bytes, const char *text, size_t size, enum digit_bits bits)
{
	int8_t values[256];
	memset(values, -1, sizeof values);
	for (int i = 0; i < 1 << bits; i++)
		values[(uint8_t)alphabet_of(bits)[i]] = i;
	if (bits == HEX) {
		memcpy(&values['A'], &values['a'], 6);
	} else {
		values['-'] = values['+'];
		values['_'] = values['/'];
	}
	unsigned held = 0, count = 0;
	size_t n = 0;
	for (size_t i = 0; i < size && text[i] != '='; i++) {
		int value = values[(uint8_t)text[i]];
		if (value < 0 && bits == HEX)
			break;
		if (value < 0)
			continue;
		held = held << bits | value;
		count += bits;
		if (count >= 8) {
			count -= 8;
			bytes[n++] = held >> count;
		}
	}
	return n;
}
