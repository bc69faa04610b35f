// Host names. Only the host resolves them, when it connects. Until then, each name has
// an address of 198.18.0.0/15, a network that is reserved for tests (RFC 2544).
#pragma once
#include <stdint.h>

#define MAX_NAME 256 // including the null byte

uint32_t address_of_name(const char *name); // 0 if it is no valid name, or there are too many
void name_of_address(uint32_t address, char name[MAX_NAME]);
