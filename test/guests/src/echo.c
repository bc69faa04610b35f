// echo: copies stdin to stdout.
#include "guest.h"

int main(void) {
	static char buf[16384];
	for (;;) {
		ssize_t n = read(0, buf, sizeof buf);
		if (n < 0) return 74;
		if (n == 0) return 0;
		write_all(1, buf, (size_t)n);
	}
}
