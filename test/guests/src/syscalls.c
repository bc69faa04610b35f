// syscalls: makes the WASI calls that its input lists, one per line, and prints
// each line with its answer. test/wasi compares that with wasmtime.
//
// The lines name descriptors by slot, because engines number them differently.
// "begin" puts a new directory into slot 0. Slots 4 and 5 are stdin and stderr.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <wasi/api.h>

enum { ROOT = 3, CLOSED = 999, OWN_SLOTS = 4 };

static __wasi_fd_t slots[] = {CLOSED, CLOSED, CLOSED, CLOSED, 0, 2};
static uint8_t buffer[20000];
static char *words[8];

static long long number(int i) { return atoll(words[i]); }
static __wasi_fd_t fd(int i) { return slots[number(i)]; }
static int has(int i, const char *flag) { return strstr(words[i], flag) != NULL; }
static int is(const char *name) { return strcmp(words[0], name) == 0; }

static int replace(int slot, __wasi_fd_t with) {
	int err = __wasi_fd_close(slots[slot]);
	slots[slot] = with;
	return err;
}

static int fdflags(int i) { return has(i, "append") * __WASI_FDFLAGS_APPEND | has(i, "nonblock") * __WASI_FDFLAGS_NONBLOCK; }

static int begin(void) {
	static int count;
	char name[20];
	sprintf(name, "case%d", count++);
	for (int slot = 0; slot < OWN_SLOTS; slot++) replace(slot, CLOSED);
	int err = __wasi_path_create_directory(ROOT, name);
	return err ? err : __wasi_path_open(ROOT, 0, name, __WASI_OFLAGS_DIRECTORY, 0, 0, 0, &slots[0]);
}

// open DIRECTORY PATH FLAGS SLOT
static int open_slot(void) {
	int oflags = has(3, "create") * __WASI_OFLAGS_CREAT | has(3, "directory") * __WASI_OFLAGS_DIRECTORY |
	             has(3, "exclusive") * __WASI_OFLAGS_EXCL | has(3, "truncate") * __WASI_OFLAGS_TRUNC;
	__wasi_rights_t rights = has(3, "read") * __WASI_RIGHTS_FD_READ | has(3, "write") * __WASI_RIGHTS_FD_WRITE;
	__wasi_fd_t opened;
	int err = __wasi_path_open(fd(1), !has(3, "nofollow"), words[2], oflags, rights, 0, fdflags(3), &opened);
	if (!err) replace(number(4), opened);
	return err;
}

// The size and the links of a directory depend on the host's file system.
static int print_stat(int err, const __wasi_filestat_t *st) {
	if (err) return err;
	printf(" type %d", st->filetype);
	if (st->filetype != __WASI_FILETYPE_DIRECTORY) printf(" size %llu links %llu", st->size, st->nlink);
	if (st->mtim < 1000000) printf(" mtime %llu", st->mtim);
	return 0;
}

static int print_data(int err, const size_t *size) {
	if (err) return err;
	uint32_t hash = 0;
	for (size_t i = 0; i < *size; i++) hash = hash * 31 + buffer[i];
	printf(" %zu bytes %x", *size, hash);
	return 0;
}

static int compare(const void *a, const void *b) { return strcmp(a, b); }

// list reads a directory entry by entry, and prints it sorted.
static int list(void) {
	char names[32][32];
	int count = 0;
	for (__wasi_dirent_t entry = {0}; count < 32; count++) {
		size_t used;
		int err = __wasi_fd_readdir(fd(1), buffer, 40, entry.d_next, &used);
		if (err) return err;
		if (used == 0) break;
		memcpy(&entry, buffer, sizeof entry);
		sprintf(names[count], "%.*s:%d", (int)entry.d_namlen, buffer + sizeof entry, entry.d_type);
	}
	qsort(names, count, sizeof names[0], compare);
	for (int i = 0; i < count; i++) printf(" %s", names[i]);
	return 0;
}

// read, write, pread or pwrite: SLOT SIZE [OFFSET]
static int transfer(void) {
	static uint8_t fill;
	size_t size = number(2);
	memset(buffer, 'a' + fill++ % 26, size);
	__wasi_iovec_t in = {buffer, size};
	__wasi_ciovec_t out = {buffer, size};
	if (is("read")) return print_data(__wasi_fd_read(fd(1), &in, 1, &size), &size);
	if (is("pread")) return print_data(__wasi_fd_pread(fd(1), &in, 1, number(3), &size), &size);
	if (is("write")) return print_data(__wasi_fd_write(fd(1), &out, 1, &size), &size);
	return print_data(__wasi_fd_pwrite(fd(1), &out, 1, number(3), &size), &size);
}

static int call(void) {
	__wasi_filestat_t st;
	size_t size;
	if (is("begin")) return begin();
	if (is("open")) return open_slot();
	if (is("close")) return replace(number(1), CLOSED);
	if (is("list")) return list();
	if (is("read") || is("pread") || is("write") || is("pwrite")) return transfer();
	if (is("mkdir")) return __wasi_path_create_directory(fd(1), words[2]);
	if (is("rmdir")) return __wasi_path_remove_directory(fd(1), words[2]);
	if (is("unlink")) return __wasi_path_unlink_file(fd(1), words[2]);
	if (is("rename")) return __wasi_path_rename(fd(1), words[2], fd(3), words[4]);
	if (is("link")) return __wasi_path_link(fd(1), 0, words[2], fd(3), words[4]);
	if (is("symlink")) return __wasi_path_symlink(words[1], fd(2), words[3]);
	if (is("readlink")) return print_data(__wasi_path_readlink(fd(1), words[2], buffer, 4, &size), &size);
	if (is("stat") || is("lstat")) return print_stat(__wasi_path_filestat_get(fd(1), is("stat"), words[2], &st), &st);
	if (is("fstat")) return print_stat(__wasi_fd_filestat_get(fd(1), &st), &st);
	if (is("touch") || is("ltouch")) return __wasi_path_filestat_set_times(fd(1), is("touch"), words[2], 0, number(3), __WASI_FSTFLAGS_MTIM);
	if (is("ftouch")) return __wasi_fd_filestat_set_times(fd(1), 0, number(2), __WASI_FSTFLAGS_MTIM);
	if (is("truncate")) return __wasi_fd_filestat_set_size(fd(1), number(2));
	if (is("setflags")) return __wasi_fd_fdstat_set_flags(fd(1), fdflags(2));
	if (is("setrights")) return __wasi_fd_fdstat_set_rights(fd(1), 0, 0);
	if (is("sync")) return __wasi_fd_sync(fd(1));
	if (is("advise")) return __wasi_fd_advise(fd(1), 0, 1, 0);
	if (is("allocate")) return __wasi_fd_allocate(fd(1), 0, 1);
	if (is("shutdown")) return __wasi_sock_shutdown(fd(1), __WASI_SDFLAGS_RD);
	if (is("atime")) {
		int err = __wasi_fd_filestat_get(fd(1), &st);
		printf(st.atim < 1000000 ? " old" : " recent");
		return err;
	}
	if (is("seek")) {
		__wasi_filesize_t position;
		int err = __wasi_fd_seek(fd(1), number(2), number(3), &position);
		if (!err) printf(" at %llu", position);
		return err;
	}
	if (is("fdstat") || is("rootstat")) {
		__wasi_fdstat_t s;
		int err = __wasi_fd_fdstat_get(is("fdstat") ? fd(1) : ROOT, &s);
		if (!err) printf(" type %d flags %d rights %llx %llx", s.fs_filetype, s.fs_flags, s.fs_rights_base, s.fs_rights_inheriting);
		return err;
	}
	if (is("renumber")) {
		int err = __wasi_fd_renumber(fd(1), fd(2));
		if (!err && fd(1) != fd(2)) slots[number(1)] = CLOSED;
		return err;
	}
	abort();
}

int main(void) {
	for (char line[200]; fgets(line, sizeof line, stdin) != NULL;) {
		printf("%s =>", strtok(line, "\n"));
		for (int i = 0; i < 8; i++) words[i] = strtok(i == 0 ? line : NULL, " ");
		int err = call();
		printf(err ? " errno %d\n" : " ok\n", err);
	}
	return 0;
}
