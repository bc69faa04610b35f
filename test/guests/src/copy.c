// copy: takes pairs of arguments, FROM TO, and appends each first file to the second. "-" is
// stdin or stdout. It exits with the code in the variable CODE, or with 2 if a file fails.
#include "guest.h"
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

int main(int argc, char **argv) {
	static char piece[65536];
	for (int i = 1; i + 1 < argc; i += 2) {
		int from = strcmp(argv[i], "-") == 0 ? 0 : open(argv[i], O_RDONLY);
		int to = strcmp(argv[i + 1], "-") == 0 ? 1 : open(argv[i + 1], O_CREAT | O_WRONLY | O_APPEND, 0600);
		if (from < 0 || to < 0) return 2;
		for (ssize_t n; (n = read(from, piece, sizeof piece)) != 0;) {
			if (n < 0 || write(to, piece, (size_t)n) != n) return 2;
		}
	}
	const char *code = getenv("CODE");
	return code == NULL ? 0 : atoi(code);
}
