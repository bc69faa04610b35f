#include "descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <wasi/api.h>

// Numbers that dup created share a descriptor, and so its offset.
static struct descriptor all[MAX_OPEN] = {
    {.kind = INPUT, .flags = O_RDONLY, .users = 1},
    {.kind = OUTPUT, .flags = O_WRONLY, .users = 1},
    {.kind = ERRORS, .flags = O_WRONLY, .users = 1},
};
static struct descriptor *table[MAX_OPEN] = {all, all + 1, all + 2};
static bool inheritable[MAX_OPEN] = {true, true, true}; // it is only reported, because there are no other programs

struct descriptor *descriptor_get(int fd) { return fd >= 0 && fd < MAX_OPEN ? table[fd] : NULL; }

bool is_readable(const struct descriptor *d) { return (d->flags & 3) != O_WRONLY; }
bool is_writable(const struct descriptor *d) { return (d->flags & 3) != O_RDONLY; }

static int free_number(int from) {
    for (int fd = from; fd < MAX_OPEN; fd++)
        if (!table[fd])
            return fd;
    return -EMFILE;
}

static int assign(int fd, struct descriptor *d, int flags) {
    if (fd >= 0) {
        d->users++;
        table[fd] = d;
        inheritable[fd] = !(flags & O_CLOEXEC);
    }
    return fd;
}

int descriptor_open(struct descriptor d) {
    int fd = free_number(0);
    if (fd < 0)
        return fd;
    struct descriptor *place = all; // there are not more descriptors than numbers
    while (place->users)
        place++;
    *place = d;
    place->flags &= 3 | O_APPEND | O_NONBLOCK;
    if (d.node)
        node_open(d.node);
    return assign(fd, place, d.flags);
}

int descriptor_close(int fd) {
    struct descriptor *d = descriptor_get(fd);
    if (!d)
        return EBADF;
    table[fd] = NULL;
    if (--d->users)
        return 0;
    if (d->node)
        node_close(d->node);
    if (d->socket)
        socket_close(d->socket);
    return 0;
}

int REPLACE(fd_close)(int fd) { return descriptor_close(fd); }

int REPLACE(__syscall_dup)(int fd) {
    struct descriptor *d = descriptor_get(fd);
    return d ? assign(free_number(0), d, 0) : -EBADF;
}

int REPLACE(__syscall_dup3)(int fd, int copy, int flags) {
    struct descriptor *d = descriptor_get(fd);
    if (!d || copy < 0 || copy >= MAX_OPEN)
        return -EBADF;
    if (fd == copy)
        return -EINVAL;
    descriptor_close(copy);
    return assign(copy, d, flags);
}

int REPLACE(__syscall_fcntl64)(int fd, int command, const int *argument) {
    struct descriptor *d = descriptor_get(fd);
    if (!d)
        return -EBADF;
    switch (command) {
    case F_DUPFD:
    case F_DUPFD_CLOEXEC:
        return *argument < 0 || *argument >= MAX_OPEN ? -EINVAL : assign(free_number(*argument), d, command == F_DUPFD ? 0 : O_CLOEXEC);
    case F_GETFD:
        return inheritable[fd] ? 0 : FD_CLOEXEC;
    case F_SETFD:
        inheritable[fd] = !(*argument & FD_CLOEXEC);
        return 0;
    case F_GETFL:
        return d->flags;
    case F_SETFL:
        d->flags = (d->flags & 3) | (*argument & (O_APPEND | O_NONBLOCK));
        return 0;
    case F_GETLK: // locks keep processes apart, and each attempt is alone with its files
        ((struct flock *)*argument)->l_type = F_UNLCK;
        return 0;
    case F_SETLK:
    case F_SETLKW:
        return 0;
    default:
        return -EINVAL;
    }
}

int REPLACE(_try_fcntl64)(int fd, int command, int argument, int *result) { return false; } // it is for sockets of Node.js

int REPLACE(__syscall_ioctl)(int fd, int request, int **argument) {
    struct descriptor *d = descriptor_get(fd);
    if (!d)
        return -EBADF;
    if (request == FIONBIO)
        d->flags = **argument ? d->flags | O_NONBLOCK : d->flags & ~O_NONBLOCK;
    else if (request == FIOCLEX || request == FIONCLEX)
        inheritable[fd] = request == FIONCLEX;
    else
        return -ENOTTY;
    return 0;
}

// Only isatty asks for it, and nothing is a terminal.
int REPLACE(fd_fdstat_get)(int fd, __wasi_fdstat_t *status) {
    *status = (__wasi_fdstat_t){.fs_filetype = __WASI_FILETYPE_UNKNOWN};
    return descriptor_get(fd) ? 0 : EBADF;
}

int REPLACE(__syscall_fstat64)(int fd, struct stat *status) {
    const struct descriptor *d = descriptor_get(fd);
    if (!d)
        return -EBADF;
    if (d->node)
        file_status(d->node, status);
    else
        *status = (struct stat){.st_mode = (d->kind == SOCKET ? S_IFSOCK : S_IFIFO) | 0600, .st_nlink = 1, .st_ino = d - all + 1,
                                .st_uid = NOBODY, .st_gid = NOBODY, .st_blksize = 4096};
    return 0;
}
