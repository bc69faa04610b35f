// hog: allocates n MiB of memory in steps of 1 MiB and writes to it, then
// prints n. The input is n (default: no limit). If memory is refused, it writes
// a line to stderr and traps, like a program that calls abort.
#include "guest.h"

int main(void) {
	uint64_t want = input_number(UINT64_MAX);
	for (uint64_t got = 0; got < want; got++) {
		size_t page = __builtin_wasm_memory_grow(0, 16);
		if (page == (size_t)-1) {
			static const char line[] = "hog: no more memory\n";
			write_all(2, line, sizeof line - 1);
			__builtin_trap();
		}
		volatile char *p = (volatile char *)(page << 16);
		for (size_t i = 0; i < 16; i++) p[i << 16] = 1;
	}
	write_number(1, want);
	return 0;
}
