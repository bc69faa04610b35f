// System calls for paths. There are no links, and permissions restrict nothing.
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "clock.h"
#include "descriptor.h"

_Static_assert(sizeof(struct stat) == 96, "the headers describe the core's C library");

static struct node *working_directory; // NULL for the root
static int mask = 022;

static int find(int fd, const char *path, struct node **n, struct place *place) {
    struct node *from = *path == '/' || !working_directory ? tree_root() : working_directory;
    *n = NULL;
    *place = (struct place){0};
    if (fd != AT_FDCWD && *path != '/') {
        const struct descriptor *d = descriptor_get(fd);
        if (!d || !(from = d->node))
            return d ? -ENOTDIR : -EBADF;
    }
    return -tree_find(from, path, strlen(path), n, place);
}

// Finds a node that must exist. Without a path, it is that of the descriptor.
static int existing(int fd, const char *path, struct node **n) {
    struct place unused;
    if (path)
        return find(fd, path, n, &unused);
    const struct descriptor *d = descriptor_get(fd);
    return !d ? -EBADF : (*n = d->node) ? 0 : -EINVAL;
}

static int create(struct place place, bool directory, int mode, struct node **n) {
    int error = -tree_create(place, directory, wall_time(), n);
    if (!error)
        (*n)->mode = mode & 07777 & ~mask;
    return error;
}

void file_status(const struct node *n, struct stat *status) {
    struct timespec time = {n->modified / SECOND, n->modified % SECOND};
    *status = (struct stat){.st_dev = 1, .st_ino = n->number, .st_nlink = !n->removed, .st_size = n->size,
                            .st_mode = (n->directory ? S_IFDIR : n->device ? S_IFCHR : S_IFREG) | n->mode,
                            .st_uid = NOBODY, .st_gid = NOBODY, .st_blksize = 4096, .st_blocks = (n->size + 511) / 512,
                            .st_atim = time, .st_mtim = time, .st_ctim = time};
}

int REPLACE(__syscall_openat)(int fd, const char *path, int flags, const int *mode) {
    struct node *n;
    struct place place;
    int error = find(fd, path, &n, &place);
    if (error == -ENOENT && place.directory && flags & O_CREAT)
        error = path[strlen(path) - 1] == '/' ? -EISDIR : create(place, false, *mode, &n);
    else if (!error && flags & O_CREAT && flags & O_EXCL)
        error = -EEXIST;
    if (error)
        return error;
    if (n->directory && (flags & 3) != O_RDONLY)
        return -EISDIR;
    if (!n->directory && flags & O_DIRECTORY)
        return -ENOTDIR;
    int opened = descriptor_open((struct descriptor){.kind = FILE_OR_DIRECTORY, .node = n, .flags = flags});
    if (opened >= 0 && flags & O_TRUNC && n->size)
        node_resize(n, 0, wall_time());
    return opened;
}

int REPLACE(__syscall_newfstatat)(int fd, const char *path, struct stat *status, int flags) {
    struct node *n;
    int error = existing(fd, flags & AT_EMPTY_PATH && !*path ? NULL : path, &n);
    if (!error)
        file_status(n, status);
    return error;
}

int REPLACE(__syscall_stat64)(const char *path, struct stat *status) { return system___syscall_newfstatat(AT_FDCWD, path, status, 0); }
int REPLACE(__syscall_lstat64)(const char *path, struct stat *status) { return system___syscall_newfstatat(AT_FDCWD, path, status, 0); }

int REPLACE(__syscall_faccessat)(int fd, const char *path, int wanted, int flags) {
    struct node *n;
    int error = existing(fd, path, &n);
    return error ? error : wanted & ~(n->mode >> 6) & 7 ? -EACCES : 0;
}

int REPLACE(__syscall_fchmodat2)(int fd, const char *path, int mode, int flags) {
    struct node *n;
    int error = existing(fd, path, &n);
    if (!error)
        n->mode = mode & 07777;
    return error;
}

int REPLACE(__syscall_chmod)(const char *path, int mode) { return system___syscall_fchmodat2(AT_FDCWD, path, mode, 0); }
int REPLACE(__syscall_fchmod)(int fd, int mode) { return system___syscall_fchmodat2(fd, NULL, mode, 0); }

int REPLACE(__syscall_fchownat)(int fd, const char *path, int user, int group, int flags) {
    struct node *n;
    int error = existing(fd, path, &n);
    return error ? error : (user == -1 || user == NOBODY) && (group == -1 || group == NOBODY) ? 0 : -EPERM;
}

int REPLACE(__syscall_fchown32)(int fd, int user, int group) { return system___syscall_fchownat(fd, NULL, user, group, 0); }

int REPLACE(__syscall_umask_js)(int new) {
    int old = mask;
    mask = new & 0777;
    return old;
}

int REPLACE(__syscall_utimensat)(int fd, const char *path, const struct timespec times[2], int flags) {
    struct node *n;
    int error = existing(fd, path, &n);
    if (!error && (!times || times[1].tv_nsec != UTIME_OMIT))
        n->modified = !times || times[1].tv_nsec == UTIME_NOW ? wall_time() : times[1].tv_sec * SECOND + times[1].tv_nsec;
    return error;
}

int REPLACE(__syscall_truncate64)(const char *path, int64_t size) {
    struct node *n;
    int error = existing(AT_FDCWD, path, &n);
    return error ? error : n->directory ? -EISDIR : size < 0 ? -EINVAL : -node_resize(n, size, wall_time());
}

int REPLACE(__syscall_mkdirat)(int fd, const char *path, int mode) {
    struct node *n;
    struct place place;
    int error = find(fd, path, &n, &place);
    return !error ? -EEXIST : place.directory ? create(place, true, mode, &n) : error;
}

int REPLACE(__syscall_unlinkat)(int fd, const char *path, int flags) {
    struct node *n;
    int error = existing(fd, path, &n);
    if (!error && n->directory != !!(flags & AT_REMOVEDIR))
        error = n->directory ? -EISDIR : -ENOTDIR;
    return error ? error : -tree_remove(n, wall_time());
}

int REPLACE(__syscall_rmdir)(const char *path) { return system___syscall_unlinkat(AT_FDCWD, path, AT_REMOVEDIR); }

int REPLACE(__syscall_renameat)(int fd, const char *path, int new_fd, const char *new_path) {
    struct node *n, *replaced;
    struct place place;
    int error = existing(fd, path, &n);
    if (error)
        return error;
    if (!(error = find(new_fd, new_path, &replaced, &place))) {
        if (!replaced->parent)
            return -EBUSY; // the root
        place = (struct place){replaced->parent, replaced->name, strlen(replaced->name)};
    }
    return place.directory ? -tree_move(n, place, wall_time()) : error;
}

// Linux returns EPERM for a file system without links or special files.
int REPLACE(__syscall_symlinkat)(const char *target, int fd, const char *path) { return -EPERM; }
int REPLACE(__syscall_mknodat)(int fd, const char *path, int mode, int device) { return -EPERM; }

int REPLACE(__syscall_readlinkat)(int fd, const char *path, char *to, size_t size) {
    struct node *n;
    int error = existing(fd, path, &n);
    return error ? error : -EINVAL;
}

static int change_directory(int fd, const char *path) {
    struct node *n;
    int error = existing(fd, path, &n);
    if (error || !n->directory)
        return error ? error : -ENOTDIR;
    node_open(n);
    if (working_directory)
        node_close(working_directory);
    working_directory = n;
    return 0;
}

int REPLACE(__syscall_chdir)(const char *path) { return change_directory(AT_FDCWD, path); }
int REPLACE(__syscall_fchdir)(int fd) { return change_directory(fd, NULL); }

int REPLACE(__syscall_getcwd)(char *to, size_t size) {
    if (working_directory && working_directory->removed)
        return -ENOENT;
    size_t length = 0;
    for (const struct node *n = working_directory; n && n->parent; n = n->parent)
        length += 1 + strlen(n->name);
    if (size < (length ? length : 1) + 1)
        return -ERANGE;
    strcpy(to + length, length ? "" : "/");
    char *end = to + length;
    for (const struct node *n = working_directory; n && n->parent; n = n->parent) {
        end -= strlen(n->name);
        memcpy(end, n->name, strlen(n->name));
        *--end = '/';
    }
    return strlen(to) + 1;
}

// Files share the memory limit of the attempt, which only the host knows. So this reports the largest file.
static int describe_file_system(int fd, const char *path, struct statfs *status) {
    enum { BLOCK = 4096, BLOCKS = (1 << 30) / BLOCK };
    struct node *n;
    *status = (struct statfs){.f_bsize = BLOCK, .f_frsize = BLOCK, .f_blocks = BLOCKS, .f_bfree = BLOCKS, .f_bavail = BLOCKS, .f_namelen = 255};
    return existing(fd, path, &n);
}

int REPLACE(__syscall_statfs64)(const char *path, size_t size, struct statfs *status) { return describe_file_system(AT_FDCWD, path, status); }
int REPLACE(__syscall_fstatfs64)(int fd, size_t size, struct statfs *status) { return describe_file_system(fd, NULL, status); }
