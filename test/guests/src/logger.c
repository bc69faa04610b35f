// logger: writes n lines to stderr ("line 1", "line 2" …), then prints n. The
// input is n (default: 3).
#include "guest.h"

int main(void) {
	uint64_t lines = input_number(3);
	for (uint64_t i = 1; i <= lines; i++) {
		write_all(2, "line ", 5);
		write_number(2, i);
		write_all(2, "\n", 1);
	}
	write_number(1, lines);
	return 0;
}
