#include "archive.h"

#include <errno.h>
#include <string.h>

#include "tree.h"

#define BLOCK 512
#define MAX_PATH 4096
#define YEAR_1980 315532800 // ZIP archives cannot contain older files

// A header of the ustar format. GNU and pax archives use it too, with additional
// entries for long names.
struct header {
    char name[100], mode[8], uid[8], gid[8], size[12], modified[12], checksum[8], type, link[100];
    char magic[6], version[2], user[32], group[32], major[8], minor[8], prefix[155], unused[12];
};
_Static_assert(sizeof(struct header) == BLOCK, "a header fills a block");

static uint64_t octal(const char *digits, size_t length) {
    uint64_t value = 0;
    for (size_t i = 0; i < length && digits[i]; i++)
        if (digits[i] >= '0' && digits[i] <= '7')
            value = value * 8 + (digits[i] - '0');
    return value;
}

static uint64_t modified(const struct header *h) {
    uint64_t seconds = octal(h->modified, sizeof h->modified);
    return (seconds < YEAR_1980 ? YEAR_1980 : seconds) * 1000000000;
}

// Copies a name that ends with a null byte or with its field. Returns its length.
static size_t copy_field(char *to, const char *field, size_t size) {
    size_t length = strnlen(field, size);
    memcpy(to, field, length);
    to[length] = 0;
    return length;
}

static void header_path(const struct header *h, char path[MAX_PATH]) {
    size_t length = 0;
    if (h->prefix[0] && !memcmp(h->magic, "ustar", 6)) {
        length = copy_field(path, h->prefix, sizeof h->prefix);
        path[length++] = '/';
    }
    copy_field(path + length, h->name, sizeof h->name);
}

// Reads the path from a pax entry, whose records are "LENGTH KEY=VALUE\n".
static const char *pax_path(const char *data, size_t size, char path[MAX_PATH]) {
    while (size) {
        size_t length = 0, digits = 0;
        while (digits < size && digits < 8 && data[digits] >= '0' && data[digits] <= '9')
            length = length * 10 + (data[digits++] - '0');
        if (!digits || length > size || length < digits + 2 || data[digits] != ' ' || data[length - 1] != '\n')
            return "damaged pax header";
        const char *record = data + digits + 1;
        size_t rest = length - digits - 2;
        if (rest > 5 && !memcmp(record, "path=", 5)) {
            if (rest - 5 >= MAX_PATH)
                return "a file name is too long";
            copy_field(path, record + 5, rest - 5);
        }
        data += length;
        size -= length;
    }
    return NULL;
}

// Adds a file or directory, and the directories that contain it.
static const char *add(const char *path, bool directory, const uint8_t *data, uint64_t size, uint64_t modified) {
    struct node *n = tree_root();
    while (*path) {
        size_t length = strcspn(path, "/");
        const char *rest = path + length + strspn(path + length, "/");
        bool last = !*rest;
        if (length == 2 && path[0] == '.' && path[1] == '.')
            return "a file name contains ..";
        struct node *next;
        struct place place;
        int error = length ? tree_find(n, path, length, &next, &place) : (next = n, 0);
        if (error == ENOENT)
            error = tree_create(place, !last || directory, modified, &next);
        if (error)
            return error == ENOMEM ? "out of memory" : error == ENAMETOOLONG ? "a file name is too long" : "a file is also a directory";
        if (last && next->directory != directory)
            return "a file is also a directory";
        n = next;
        path = rest;
    }
    if (!directory) {
        node_set_content(n, data, size);
        n->modified = modified;
    }
    return NULL;
}

const char *archive_mount(const uint8_t *tar, size_t size) {
    char path[MAX_PATH] = ""; // from an additional entry, for the next one
    for (size_t at = 0; at + BLOCK <= size && tar[at];) {
        const struct header *h = (const struct header *)(tar + at);
        uint64_t length = octal(h->size, sizeof h->size);
        const uint8_t *data = tar + at + BLOCK;
        if (length > size - at - BLOCK)
            return "the archive is truncated";
        at += BLOCK + (length + BLOCK - 1) / BLOCK * BLOCK;
        const char *problem = NULL;
        switch (h->type) {
        case 'g': // pax header for the whole archive, such as a commit
            continue;
        case 'x':
            problem = pax_path((const char *)data, length, path);
            break;
        case 'L': // GNU format
            if (length >= MAX_PATH)
                return "a file name is too long";
            copy_field(path, (const char *)data, length);
            break;
        case '0':
        case 0:
        case '5':
            if (!path[0])
                header_path(h, path);
            problem = add(path, h->type == '5', data, length, modified(h));
            path[0] = 0;
            break;
        default:
            return "it contains a link or a special file";
        }
        if (problem)
            return problem;
    }
    return NULL;
}
