// environ: prints the number of its arguments, then each argument and each
// environment variable, one per line. It shows the information that a guest
// gets.
#include "guest.h"
#include <string.h>

extern char **environ;

int main(int argc, char **argv) {
	write_all(1, "argc=", 5);
	write_number(1, (uint64_t)argc);
	write_all(1, "\n", 1);
	for (int i = 0; i < argc; i++) {
		write_all(1, argv[i], strlen(argv[i]));
		write_all(1, "\n", 1);
	}
	for (char **e = environ; e != NULL && *e != NULL; e++) {
		write_all(1, *e, strlen(*e));
		write_all(1, "\n", 1);
	}
	return 0;
}
