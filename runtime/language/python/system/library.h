// Libraries of wheels. The host has added their functions to the table; lib/_windrow_loader.py places their data.
#pragma once
#include <stdint.h>

// The first address that neither the core nor the system library uses.
void *static_memory_end(void);
// Runs the initialization of a library whose data is at an address, and returns its first slot. arities has the number
// of parameters for each of its slots.
uint32_t library_start(uint32_t number, void *data, const void *arities, uint32_t slots);
// Returns the address or the slot of a symbol of the core or the system library, or 0.
uint32_t runtime_symbol(const char *name);
