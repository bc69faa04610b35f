// files: tries to open files that it must not access, and counts the files in
// /tmp. It prints how many it found, which should be 0. It leaves a file, which
// the next attempt must not see.
#include "guest.h"
#include <dirent.h>
#include <fcntl.h>

int main(void) {
	static const char *const paths[] = {"/etc/passwd", "/proc/self/environ", "/dev/null", "../etc/passwd", "etc"};
	uint64_t found = 0;
	for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
		if (open(paths[i], O_RDONLY) >= 0) found++;
	}
	DIR *dir = opendir("/tmp");
	for (struct dirent *e = NULL; dir != NULL && (e = readdir(dir)) != NULL;) {
		if (e->d_name[0] != '.') found++;
	}
	int left = open("/tmp/left", O_CREAT | O_WRONLY, 0600);
	if (left >= 0) write_all(left, "secret", 6);
	write_number(1, found);
	return 0;
}
