// Mutexes for libraries. Those of the core do nothing, but another thread runs when one waits for a socket. So two threads
// that share a connection of psycopg2 could get each other's results.
#include <Python.h>
#include <pthread.h>

#include "host.h"
#include "log.h"
#include "thread.h"

// All are recursive, because the core does not keep the attributes of a mutex.
struct mutex {
    int type; // static initializers set it
    unsigned long owner;
    unsigned depth;
};
_Static_assert(sizeof(struct mutex) <= sizeof(pthread_mutex_t), "it is stored there");

static bool is_free(void *mutex, const struct streams *ready, struct streams *wanted) { return !((struct mutex *)mutex)->depth; }

PUBLIC int pthread_mutex_init(pthread_mutex_t *mutex, const pthread_mutexattr_t *attributes) {
    *(struct mutex *)mutex = (struct mutex){0};
    return 0;
}

PUBLIC int pthread_mutex_trylock(pthread_mutex_t *mutex) {
    struct mutex *m = (struct mutex *)mutex;
    unsigned long self = PyThread_get_thread_ident();
    if (m->depth && m->owner != self)
        return EBUSY;
    m->owner = self, m->depth++;
    return 0;
}

PUBLIC int pthread_mutex_lock(pthread_mutex_t *mutex) {
    while (pthread_mutex_trylock(mutex))
        if (thread_wait(is_free, mutex, FOREVER) == EDEADLK)
            fail("compiled code waits for a mutex that no thread can release");
    return 0;
}

PUBLIC int pthread_mutex_unlock(pthread_mutex_t *mutex) {
    struct mutex *m = (struct mutex *)mutex;
    if (!m->depth)
        return EPERM;
    m->depth--;
    return 0;
}
