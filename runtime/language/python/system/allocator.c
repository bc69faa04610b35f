#include "allocator.h"

#include <Python.h>
#include <stdbool.h>

enum { STEP = 16, LARGEST = 512, CLASSES = LARGEST / STEP + 1, POOL = 1 << 14, USABLE = POOL - 8 }; // malloc needs the rest

// A pool has blocks of one size after this header, and begins at a multiple of POOL.
struct pool {
    struct pool *previous, *next; // among those of its class that have room
    void *free;                   // list of blocks that were released
    uint16_t used, untouched;     // number of blocks in use, and offset of the first one that never was
};
_Static_assert(sizeof(struct pool) == STEP, "blocks are aligned");

#define FROZEN 0x80
static uint8_t classes[(1ull << 32) / POOL]; // of the pool at each address, with FROZEN; 0 if the address belongs to malloc
static struct pool *open[CLASSES];

static void add(struct pool *p, size_t class) {
    p->previous = NULL;
    if ((p->next = open[class]))
        p->next->previous = p;
    open[class] = p;
}

static void take_out(struct pool *p, size_t class) {
    *(p->previous ? &p->previous->next : &open[class]) = p->next;
    if (p->next)
        p->next->previous = p->previous;
}

static bool is_full(const struct pool *p, size_t class) { return !p->free && p->untouched + class * STEP > USABLE; }

static struct pool *new_pool(size_t class) {
    void *memory;
    if (posix_memalign(&memory, POOL, USABLE))
        return NULL;
    struct pool *p = memory;
    *p = (struct pool){.untouched = sizeof *p};
    classes[(uintptr_t)p / POOL] = class;
    add(p, class);
    return p;
}

static void *allocate(void *unused, size_t size) {
    if (size - 1 >= LARGEST)
        return malloc(size ? size : 1);
    size_t class = (size + STEP - 1) / STEP;
    struct pool *p = open[class];
    if (!p && !(p = new_pool(class)))
        return NULL;
    void *block = p->free;
    if (block) {
        p->free = *(void **)block;
    } else {
        block = (char *)p + p->untouched;
        p->untouched += class * STEP;
    }
    p->used++;
    if (is_full(p, class))
        take_out(p, class);
    return block;
}

static void release(void *unused, void *block) {
    size_t class = classes[(uintptr_t)block / POOL];
    if (!class)
        return free(block);
    if (class & FROZEN)
        return;
    struct pool *p = (struct pool *)((uintptr_t)block & -POOL);
    if (is_full(p, class))
        add(p, class);
    *(void **)block = p->free;
    p->free = block;
    if (!--p->used && (p->previous || p->next)) { // the last one stays, because it would be needed again at once
        take_out(p, class);
        classes[(uintptr_t)p / POOL] = 0;
        free(p);
    }
}

static void *allocate_zeros(void *unused, size_t count, size_t size) {
    size *= count; // Python has checked the product
    if (size - 1 >= LARGEST)
        return calloc(1, size ? size : 1);
    void *block = allocate(NULL, size);
    return block ? memset(block, 0, size) : NULL;
}

static void *resize(void *unused, void *block, size_t size) {
    size_t old = (classes[(uintptr_t)block / POOL] & ~FROZEN) * STEP;
    if (!old)
        return block ? realloc(block, size ? size : 1) : allocate(NULL, size);
    if (size <= old && 2 * size > old)
        return block;
    void *other = allocate(NULL, size);
    if (other) {
        memcpy(other, block, size < old ? size : old);
        release(NULL, block);
    }
    return other;
}

void allocator_install(void) {
    PyMemAllocatorEx allocator = {NULL, allocate, allocate_zeros, resize, release};
    PyMem_SetAllocator(PYMEM_DOMAIN_OBJ, &allocator);
    PyMem_SetAllocator(PYMEM_DOMAIN_MEM, &allocator);
}

void allocator_freeze(void) {
    for (size_t i = 0; i < sizeof classes; i++)
        if (classes[i])
            classes[i] |= FROZEN;
    memset(open, 0, sizeof open);
    for (size_t class = 1; class < CLASSES; class++)
        new_pool(class); // so that a small attempt needs no malloc
}
