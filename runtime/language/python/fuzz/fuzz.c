// Fuzz test for files in memory and tar archives. fuzz.sh runs it natively.
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "../system/archive.h"
#include "../system/tree.h"

#define FILES 4
#define MAX_SIZE 4096

// A model of some files, which is too simple to be wrong.
static struct {
    uint8_t data[MAX_SIZE];
    uint32_t size;
} model[FILES];

static struct node *find(const char *path, struct place *place) {
    struct node *n;
    tree_find(tree_root(), path, strlen(path), &n, place);
    return n;
}

// Checks the links between a directory and its content, and that every name is found.
static uint64_t check(struct node *directory) {
    uint64_t count = 1, position = 0;
    struct node *previous = NULL;
    for (struct node *n = directory->first; n; previous = n, n = n->next) {
        struct node *found;
        struct place place;
        assert(n->parent == directory && n->previous == previous && n->position > position && !n->removed);
        assert(!tree_find(directory, n->name, strlen(n->name), &found, &place) && found == n);
        position = n->position;
        count += n->directory ? check(n) : 1;
    }
    assert(directory->last == previous);
    return count;
}

static void empty(struct node *directory) {
    while (directory->first) {
        if (directory->first->directory)
            empty(directory->first);
        assert(!tree_remove(directory->first, 0));
    }
}

// Writes, resizes and reads the files of the model.
static void change_content(const uint8_t *data, size_t size) {
    memset(model, 0, sizeof model);
    for (; size >= 6; data += 6, size -= 6) {
        char name[] = {'f', '0' + data[0] % FILES, 0};
        struct place place;
        struct node *n = find(name, &place);
        if (!n)
            assert(!tree_create(place, false, 1, &n));
        uint32_t at = (data[2] << 8 | data[3]) % (MAX_SIZE / 2), length = (data[4] << 8 | data[5]) % (MAX_SIZE / 2);
        uint8_t content[MAX_SIZE];
        uint8_t *expected = model[data[0] % FILES].data;
        uint32_t *expected_size = &model[data[0] % FILES].size;
        switch (data[1] % 4) {
        case 0:
            memset(content, data[1], length);
            assert(!node_write(n, at, content, length, 2));
            memcpy(expected + at, content, length);
            if (length && at + length > *expected_size)
                *expected_size = at + length;
            break;
        case 1:
            assert(!node_resize(n, at, 2));
            if (at < *expected_size)
                memset(expected + at, 0, *expected_size - at);
            *expected_size = at;
            break;
        case 2: {
            static uint8_t archived[MAX_SIZE];
            memset(archived, 'a', sizeof archived);
            node_set_content(n, archived, at);
            memset(expected, 0, MAX_SIZE);
            memset(expected, 'a', at);
            *expected_size = at;
            break;
        }
        }
        assert(n->size == *expected_size);
        uint32_t read = node_read(n, at, content, length);
        assert(read == (at >= *expected_size ? 0 : length < *expected_size - at ? length : *expected_size - at));
        assert(!memcmp(content, expected + at, read));
    }
}

// Creates, moves, opens and removes nodes with short names.
static void change_names(const uint8_t *data, size_t size) {
    struct node *open[8] = {0};
    for (; size >= 8; data += 8, size -= 8) {
        char path[4], other[4];
        for (int i = 0; i < 3; i++) {
            path[i] = "ab./"[data[1 + i] % 4];
            other[i] = "ab./"[data[4 + i] % 4];
        }
        path[3] = other[3] = 0;
        struct node *from = open[data[7] % 8] ? open[data[7] % 8] : tree_root(), *n, *replaced, **slot = &open[data[7] / 8 % 8];
        struct place place, to;
        int error = tree_find(from, path, strlen(path), &n, &place);
        switch (data[0] % 4) {
        case 0:
            if (error == ENOENT && place.directory)
                assert(!tree_create(place, data[7] & 128, 1, &n));
            break;
        case 1:
            if (n)
                tree_remove(n, 2);
            break;
        case 2:
            if (n && tree_find(from, other, strlen(other), &replaced, &to) == ENOENT && to.directory)
                tree_move(n, to, 3);
            else if (n && replaced && replaced->parent)
                tree_move(n, (struct place){replaced->parent, replaced->name, strlen(replaced->name)}, 3);
            break;
        case 3:
            if (n)
                node_open(n);
            if (*slot)
                node_close(*slot);
            *slot = n;
            break;
        }
    }
    for (int i = 0; i < 8; i++)
        if (open[i])
            node_close(open[i]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    if (!size)
        return 0;
    uint8_t *archive = NULL;
    switch (data[0] % 3) {
    case 0:
        change_content(data + 1, size - 1);
        break;
    case 1:
        change_names(data + 1, size - 1);
        break;
    default: // a copy, so that the sanitizer sees reads beyond its end
        archive = malloc(size - 1);
        memcpy(archive, data + 1, size - 1);
        archive_mount(archive, size - 1);
    }
    assert(check(tree_root()) == tree_count());
    empty(tree_root());
    assert(tree_count() == 1);
    free(archive);
    return 0;
}
