// poll, which select uses, too.
#include <errno.h>

#include "clock.h"
#include "descriptor.h"
#include "thread.h"

struct poll {
    struct pollfd *list;
    int count, ready;
};

// Files, the log and pairs can always be written. The host knows whether its streams are ready.
static short events(const struct pollfd *p, const struct streams *ready, struct streams *wanted) {
    const struct descriptor *d = descriptor_get(p->fd);
    if (!d)
        return p->fd < 0 ? 0 : POLLNVAL;
    const struct socket *s = d->socket;
    short found = !s || s->state == UNCONNECTED || s->length || s->ended ? POLLIN : 0;
    if (!s || s->state != CONNECTED)
        return p->events & (found | (is_writable(d) ? POLLOUT : 0));
    uint32_t bit = 1u << (s->stream - 1);
    wanted->receive |= p->events & POLLIN ? bit : 0;
    wanted->send |= p->events & POLLOUT ? bit : 0;
    return p->events & (found | (ready->receive & bit ? POLLIN : 0) | (ready->send & bit ? POLLOUT : 0));
}

static bool any_is_ready(void *subject, const struct streams *ready, struct streams *wanted) {
    struct poll *p = subject;
    p->ready = 0;
    for (int i = 0; i < p->count; i++)
        p->ready += (p->list[i].revents = events(&p->list[i], ready, wanted)) != 0;
    return p->ready;
}

int poll_descriptors(struct pollfd *list, int count, int milliseconds) {
    struct poll p = {list, count};
    int error = thread_wait(any_is_ready, &p, milliseconds < 0 ? FOREVER : monotonic_time() + milliseconds * (SECOND / 1000));
    return error && error != ETIMEDOUT ? -error : p.ready;
}

int REPLACE(__syscall_poll)(struct pollfd *list, int count, int milliseconds) { return poll_descriptors(list, count, milliseconds); }
