#include "tree.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define MAX_FILE (1u << 30)
#define MAX_NAME 255
#define BUCKETS 4096

static struct node root = {.name = "", .number = 1, .mode = 0755, .directory = true};
static struct node *buckets[BUCKETS]; // index of all names
static uint64_t last_number = 1, last_position, count = 1;

struct node *tree_root(void) { return &root; }

uint64_t tree_count(void) { return count; }

static struct node **bucket(const struct node *directory, const char *name, size_t length) {
    uint32_t hash = 2166136261u ^ (uint32_t)directory->number;
    for (size_t i = 0; i < length; i++)
        hash = (hash ^ (uint8_t)name[i]) * 16777619u;
    return &buckets[(hash ^ hash >> 15) % BUCKETS];
}

static struct node *child(const struct node *directory, const char *name, size_t length) {
    for (struct node *n = *bucket(directory, name, length); n; n = n->same_bucket)
        if (n->parent == directory && !strncmp(n->name, name, length) && !n->name[length])
            return n;
    return NULL;
}

static void attach(struct node *directory, struct node *n) {
    n->parent = directory;
    n->next = NULL;
    n->previous = directory->last;
    n->position = ++last_position;
    if (directory->last)
        directory->last->next = n;
    else
        directory->first = n;
    directory->last = n;
    struct node **b = bucket(directory, n->name, strlen(n->name));
    n->same_bucket = *b;
    *b = n;
}

static void detach(struct node *n) {
    if (n->previous)
        n->previous->next = n->next;
    else
        n->parent->first = n->next;
    if (n->next)
        n->next->previous = n->previous;
    else
        n->parent->last = n->previous;
    struct node **b = bucket(n->parent, n->name, strlen(n->name));
    while (*b != n)
        b = &(*b)->same_bucket;
    *b = n->same_bucket;
}

static char *copy_name(const char *name, size_t length) {
    char *copy = malloc(length + 1);
    if (copy) {
        memcpy(copy, name, length);
        copy[length] = 0;
    }
    return copy;
}

static void free_if_unused(struct node *n) {
    if (!n->removed || n->open)
        return;
    if (n->capacity)
        free(n->data);
    free(n->name);
    free(n);
    count--;
}

int tree_find(struct node *from, const char *path, size_t length, struct node **found, struct place *place) {
    const char *end = path + length;
    struct node *n = from;
    *found = NULL;
    *place = (struct place){0};
    if (!length)
        return ENOENT;
    while (path < end) {
        if (!n->directory)
            return ENOTDIR; // also for "file/"
        const char *name = path;
        while (path < end && *path != '/')
            path++;
        size_t size = path - name;
        while (path < end && *path == '/')
            path++;
        if (size == 0 || (size == 1 && name[0] == '.'))
            continue;
        if (size == 2 && name[0] == '.' && name[1] == '.') {
            if (n->parent)
                n = n->parent;
            continue;
        }
        if (size > MAX_NAME)
            return ENAMETOOLONG;
        struct node *next = child(n, name, size);
        if (!next) {
            if (path == end && !n->removed)
                *place = (struct place){n, name, size};
            return ENOENT;
        }
        n = next;
    }
    if (end[-1] == '/' && !n->directory)
        return ENOTDIR;
    *found = n;
    return 0;
}

int tree_create(struct place place, bool directory, uint64_t now, struct node **created) {
    struct node *n = calloc(1, sizeof *n);
    char *name = copy_name(place.name, place.length);
    if (!n || !name) {
        free(n);
        free(name);
        return ENOMEM;
    }
    n->name = name;
    n->directory = directory;
    n->mode = directory ? 0755 : 0644;
    n->modified = now;
    n->number = ++last_number;
    place.directory->modified = now;
    attach(place.directory, n);
    count++;
    *created = n;
    return 0;
}

int tree_remove(struct node *n, uint64_t now) {
    if (n->removed)
        return ENOENT;
    if (n == &root)
        return EBUSY;
    if (n->first)
        return ENOTEMPTY;
    n->parent->modified = now;
    detach(n);
    n->parent = NULL; // which may be freed first
    n->removed = true;
    free_if_unused(n);
    return 0;
}

int tree_move(struct node *n, struct place to, uint64_t now) {
    if (n->removed)
        return ENOENT;
    if (n == &root)
        return EBUSY;
    struct node *replaced = child(to.directory, to.name, to.length);
    if (replaced == n)
        return 0;
    for (struct node *d = to.directory; d; d = d->parent)
        if (d == n)
            return EINVAL; // into itself
    char *name = copy_name(to.name, to.length);
    if (!name)
        return ENOMEM;
    if (replaced) {
        int error = replaced->directory == n->directory ? tree_remove(replaced, now) : n->directory ? ENOTDIR : EISDIR;
        if (error) {
            free(name);
            return error;
        }
    }
    n->parent->modified = to.directory->modified = now;
    detach(n);
    free(n->name);
    n->name = name;
    attach(to.directory, n);
    return 0;
}

void node_open(struct node *n) { n->open++; }

void node_close(struct node *n) {
    n->open--;
    free_if_unused(n);
}

uint32_t node_read(const struct node *n, uint64_t offset, void *to, uint32_t length) {
    if (offset >= n->size)
        return 0;
    if (length > n->size - offset)
        length = n->size - offset;
    if (length)
        memcpy(to, n->data + offset, length);
    return length;
}

int node_reserve(struct node *n, uint64_t size) {
    if (size <= n->capacity)
        return 0;
    if (size > MAX_FILE)
        return EFBIG;
    if (n->mapped)
        return ETXTBSY;
    uint64_t capacity = n->capacity + n->capacity / 2;
    if (capacity < size)
        capacity = size < 256 ? 256 : size;
    uint8_t *data = realloc(n->capacity ? n->data : NULL, capacity);
    if (!data)
        return ENOSPC;
    if (!n->capacity && n->size)
        memcpy(data, n->data, n->size);
    n->data = data;
    n->capacity = capacity;
    return 0;
}

int node_write(struct node *n, uint64_t offset, const void *from, uint32_t length, uint64_t now) {
    if (!length || n->device)
        return 0;
    if (offset > MAX_FILE)
        return EFBIG;
    uint64_t end = offset + length;
    if (end > n->size) {
        int error = node_resize(n, end, now);
        if (error)
            return error;
    }
    int error = node_reserve(n, n->size);
    if (error)
        return error;
    memcpy(n->data + offset, from, length);
    n->modified = now;
    return 0;
}

int node_resize(struct node *n, uint64_t size, uint64_t now) {
    if (n->device)
        return 0;
    if (size > n->size) {
        int error = node_reserve(n, size);
        if (error)
            return error;
        memset(n->data + n->size, 0, size - n->size);
    }
    n->size = size;
    n->modified = now;
    return 0;
}

void node_set_content(struct node *n, const uint8_t *data, uint64_t size) {
    if (n->capacity)
        free(n->data);
    n->data = (uint8_t *)data;
    n->size = size;
    n->capacity = 0;
}
