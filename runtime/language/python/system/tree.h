// Files and directories in memory. This part knows nothing of Wasm, so that the
// fuzz test can run it natively. Functions return 0 or an errno.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct node {
    struct node *parent;           // NULL for the root
    struct node *first, *last;     // content of a directory, oldest first
    struct node *previous, *next;  // in the parent
    struct node *same_bucket;      // in the index of names
    char *name;
    uint8_t *data;
    uint64_t size;
    uint64_t capacity;             // of data; 0 if data belongs to an archive
    uint64_t modified;             // nanoseconds since 1970
    uint64_t number;               // the inode number
    uint64_t position;             // grows from entry to entry of a directory
    uint32_t open;                 // number of descriptors
    uint32_t mapped;               // number of shared mappings; data must not move while there are some
    uint16_t mode;                 // permissions, which are only reported
    bool directory;
    bool removed;                  // freed with the last descriptor
    enum { ORDINARY, NULL_DEVICE, RANDOM_DEVICE } device : 8; // a device discards what is written
};

// A place where a node can be created.
struct place {
    struct node *directory;
    const char *name;              // not terminated
    size_t length;
};

struct node *tree_root(void);
uint64_t tree_count(void);         // of all nodes

// Finds a node. With ENOENT, place->directory is set if only the last name does not
// exist, and NULL otherwise.
int tree_find(struct node *from, const char *path, size_t length, struct node **found, struct place *place);

int tree_create(struct place place, bool directory, uint64_t now, struct node **created);
int tree_remove(struct node *n, uint64_t now);
int tree_move(struct node *n, struct place to, uint64_t now);

void node_open(struct node *n);
void node_close(struct node *n);
uint32_t node_read(const struct node *n, uint64_t offset, void *to, uint32_t length);
int node_write(struct node *n, uint64_t offset, const void *from, uint32_t length, uint64_t now);
int node_resize(struct node *n, uint64_t size, uint64_t now);
int node_reserve(struct node *n, uint64_t size); // makes room, and copies content that belongs to an archive
// Replaces the content without copying it. The bytes must never move.
void node_set_content(struct node *n, const uint8_t *data, uint64_t size);
