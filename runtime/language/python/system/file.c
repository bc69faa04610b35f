// System calls for open files and directories.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>

#include "clock.h"
#include "descriptor.h"
#include "log.h"

static struct descriptor *get_file(int fd) {
    struct descriptor *d = descriptor_get(fd);
    return d && d->node ? d : NULL;
}

static int read_file(struct descriptor *d, const struct iovec *to, int count, uint64_t offset, uint32_t *total) {
    if (d->node->directory)
        return EISDIR;
    for (int i = 0; i < count; i++)
        if (d->node->device == RANDOM_DEVICE)
            *total += host_random(to[i].iov_base, to[i].iov_len) ? 0 : to[i].iov_len;
        else
            *total += node_read(d->node, offset + *total, to[i].iov_base, to[i].iov_len);
    return 0;
}

static int write_file(struct descriptor *d, const struct iovec *from, int count, uint64_t offset, uint32_t *total) {
    uint64_t now = wall_time();
    for (int i = 0; i < count; i++) {
        int error = node_write(d->node, offset + *total, from[i].iov_base, from[i].iov_len, now);
        if (error)
            return *total ? 0 : error;
        *total += from[i].iov_len;
    }
    return 0;
}

int REPLACE(fd_pread)(int fd, const struct iovec *to, int count, int64_t offset, uint32_t *total) {
    struct descriptor *d = descriptor_get(fd);
    *total = 0;
    return !d || !is_readable(d) ? EBADF : !d->node ? ESPIPE : offset < 0 ? EINVAL : read_file(d, to, count, offset, total);
}

int REPLACE(fd_pwrite)(int fd, const struct iovec *from, int count, int64_t offset, uint32_t *total) {
    struct descriptor *d = descriptor_get(fd);
    *total = 0;
    return !d || !is_writable(d) ? EBADF : !d->node ? ESPIPE : offset < 0 ? EINVAL : write_file(d, from, count, offset, total);
}

// Turns the result of a socket into that of WASI.
static int transferred(int result, uint32_t *total) {
    *total = result < 0 ? 0 : result;
    return result < 0 ? -result : 0;
}

int REPLACE(fd_read)(int fd, const struct iovec *to, int count, uint32_t *total) {
    struct descriptor *d = descriptor_get(fd);
    *total = 0;
    if (!d || !is_readable(d))
        return EBADF;
    if (d->kind == INPUT)
        return 0; // always empty
    if (d->socket)
        return transferred(socket_receive(fd, to, count, 0), total);
    int error = read_file(d, to, count, d->offset, total);
    d->offset += *total;
    return error;
}

int REPLACE(fd_write)(int fd, const struct iovec *from, int count, uint32_t *total) {
    struct descriptor *d = descriptor_get(fd);
    *total = 0;
    if (!d || !is_writable(d))
        return EBADF;
    if (d->socket)
        return transferred(socket_send(fd, from, count, 0), total);
    if (!d->node) {
        for (int i = 0; i < count; i++) {
            log_write(d->kind == ERRORS, from[i].iov_base, from[i].iov_len);
            *total += from[i].iov_len;
        }
        return 0;
    }
    if (d->flags & O_APPEND)
        d->offset = d->node->size;
    int error = write_file(d, from, count, d->offset, total);
    d->offset += *total;
    return error;
}

int REPLACE(fd_seek)(int fd, int64_t delta, int whence, uint64_t *result) {
    struct descriptor *d = descriptor_get(fd);
    if (!d || !d->node)
        return d ? ESPIPE : EBADF;
    uint64_t from = whence == SEEK_SET ? 0 : whence == SEEK_CUR ? d->offset : d->node->size;
    int64_t to;
    if (whence > SEEK_END || __builtin_add_overflow((int64_t)from, delta, &to) || to < 0)
        return EINVAL;
    *result = d->offset = to;
    return 0;
}

int REPLACE(__syscall_ftruncate64)(int fd, int64_t size) {
    struct descriptor *d = descriptor_get(fd);
    return !d ? -EBADF : !d->node || !is_writable(d) || size < 0 ? -EINVAL : -node_resize(d->node, size, wall_time());
}

int REPLACE(__syscall_fallocate)(int fd, int mode, int64_t offset, int64_t length) {
    struct descriptor *d = get_file(fd);
    if (!d || !is_writable(d))
        return -EBADF;
    uint64_t end = (uint64_t)offset + (uint64_t)length;
    return mode ? -EOPNOTSUPP : end > d->node->size ? -node_resize(d->node, end, wall_time()) : 0;
}

// Files are never on a disk, so these have nothing to do.
int REPLACE(fd_sync)(int fd) { return descriptor_get(fd) ? 0 : EBADF; }
int REPLACE(__syscall_fdatasync)(int fd) { return descriptor_get(fd) ? 0 : -EBADF; }
int REPLACE(__syscall_fadvise64)(int fd, int64_t offset, int64_t length, int advice) { return descriptor_get(fd) ? 0 : -EBADF; }

int REPLACE(__syscall_getdents64)(int fd, struct dirent *to, size_t size) {
    struct descriptor *d = get_file(fd);
    if (!d || !d->node->directory)
        return d ? -ENOTDIR : -EBADF;
    if (!d->offset)
        d->last_entry = d->node->last ? d->node->last->position : 0;
    size_t count = 0;
    for (const struct node *n = d->node->first; n && n->position <= d->last_entry && count < size / sizeof *to; n = n->next) {
        if (n->position <= d->offset)
            continue;
        d->offset = n->position;
        to[count] = (struct dirent){.d_ino = n->number, .d_off = n->position, .d_reclen = sizeof *to,
                                    .d_type = n->directory ? DT_DIR : n->device ? DT_CHR : DT_REG};
        strcpy(to[count++].d_name, n->name);
    }
    return count * sizeof *to;
}

// A shared mapping is the content of the file itself. Its descriptor can be closed before it ends.
static struct mapping {
    struct mapping *next;
    struct node *node;
    void *address;
} *mappings;

#define MAPPED_GROWTH (1 << 20) // bytes by which a file can grow while it is mapped, as SQLite's files do

int REPLACE(_mmap_js)(size_t length, int protection, int flags, int fd, int64_t offset, int *allocated, void **address) {
    struct descriptor *d = get_file(fd);
    if (!d || d->node->directory || d->node->device)
        return descriptor_get(fd) ? -ENODEV : -EBADF;
    if (!is_readable(d) || (flags & MAP_SHARED && protection & PROT_WRITE && !is_writable(d)))
        return -EACCES;
    struct node *n = d->node;
    if ((*allocated = !(flags & MAP_SHARED))) {
        if (!(*address = calloc(1, length)))
            return -ENOMEM;
        node_read(n, offset, *address, length);
        return 0;
    }
    uint64_t end = offset + length > n->size ? offset + length : n->size;
    int error = node_reserve(n, n->mapped ? end : end + MAPPED_GROWTH);
    struct mapping *m = error ? NULL : malloc(sizeof *m);
    if (!m)
        return error == ETXTBSY ? -error : -ENOMEM;
    *m = (struct mapping){mappings, n, *address = n->data + offset};
    mappings = m;
    n->mapped++;
    node_open(n);
    return 0;
}

int REPLACE(_munmap_js)(void *address, size_t length, int protection, int flags, int fd, int64_t offset) {
    for (struct mapping **at = &mappings, *m; (m = *at); at = &m->next)
        if (m->address == address) {
            *at = m->next;
            m->node->mapped--;
            node_close(m->node);
            free(m);
            break;
        }
    return 0;
}

int REPLACE(_msync_js)(void *address, size_t length, int protection, int flags, int fd, int64_t offset) { return 0; }
