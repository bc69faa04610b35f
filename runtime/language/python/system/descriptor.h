// The table of descriptors. System calls are answered here and not by the host, so that files and descriptors are part
// of the image. Those named __syscall_ return a negative errno, those of WASI a positive one.
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>

#include "host.h"
#include "socket.h"
#include "tree.h"

#define MAX_OPEN 1024
#define NOBODY 65534 // the only user and group

enum kind { INPUT, OUTPUT, ERRORS, FILE_OR_DIRECTORY, SOCKET, PIPE };

struct descriptor {
    uint8_t kind;
    int flags;      // as for open
    uint32_t users; // numbers that refer to it; 0 if it is free
    uint64_t offset;
    uint64_t last_entry; // of a directory when its listing began, so that renaming its files cannot make the listing endless
    struct node *node;
    struct socket *socket; // also of a pipe
};

struct descriptor *descriptor_get(int fd); // NULL if fd is closed
int descriptor_open(struct descriptor d);  // returns the fd, or -EMFILE
int descriptor_close(int fd);
bool is_readable(const struct descriptor *d);
bool is_writable(const struct descriptor *d);
void file_status(const struct node *n, struct stat *status);
