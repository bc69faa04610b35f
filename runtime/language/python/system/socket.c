// System calls for sockets. The host connects by name, so that its rules apply to names: names.c has the addresses that
// stand for them.
#include "socket.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "descriptor.h"
#include "names.h"
#include "thread.h"

#define MAX_SEND (256 << 10)
#define UNUSED_3 int unused_4, int unused_5, int unused_6 // each of these system calls has six parameters

static struct socket *socket_get(int fd) {
    const struct descriptor *d = descriptor_get(fd);
    return d ? d->socket : NULL;
}

static int no_socket(int fd) { return descriptor_get(fd) ? -ENOTSOCK : -EBADF; }

// Returns the descriptor of a new socket, or a negative errno.
static int open_socket(enum kind kind, int flags) {
    struct socket *s = calloc(1, sizeof *s);
    int fd = s ? descriptor_open((struct descriptor){.kind = kind, .socket = s, .flags = flags}) : -ENOMEM;
    if (fd < 0)
        free(s);
    return fd;
}

int REPLACE(__syscall_socket)(int family, int type, int protocol, UNUSED_3) {
    _Static_assert(SOCK_NONBLOCK == O_NONBLOCK && SOCK_CLOEXEC == O_CLOEXEC, "a type has the flags of open");
    int flags = type & (SOCK_NONBLOCK | SOCK_CLOEXEC);
    return family != AF_INET || type - flags != SOCK_STREAM ? -EAFNOSUPPORT : open_socket(SOCKET, O_RDWR | flags);
}

static int open_pair(int fds[2], enum kind kind, int first_flags, int second_flags) {
    if ((fds[0] = open_socket(kind, first_flags)) < 0)
        return fds[0];
    if ((fds[1] = open_socket(kind, second_flags)) < 0) {
        descriptor_close(fds[0]);
        return fds[1];
    }
    for (int i = 0; i < 2; i++)
        *socket_get(fds[i]) = (struct socket){.state = PAIRED, .peer = socket_get(fds[!i])};
    return 0;
}

int socket_pair(int fds[2]) { return open_pair(fds, SOCKET, O_RDWR | O_CLOEXEC, O_RDWR | O_CLOEXEC); }
int REPLACE(__syscall_pipe)(int fds[2]) { return open_pair(fds, PIPE, O_RDONLY, O_WRONLY); }

void socket_close(struct socket *s) {
    if (s->state == CONNECTED)
        host_call(OP_CLOSE, &s->stream, sizeof s->stream);
    if (s->peer) {
        s->peer->ended = true;
        s->peer->peer = NULL;
    }
    free(s->received);
    free(s);
}

static char problem[1024];
static bool problem_is_new;

const char *connect_problem(void) {
    bool is_new = problem_is_new;
    problem_is_new = false;
    return is_new ? problem : "";
}

// Stores why the host did not connect, and returns the errno.
static int connect_error(int64_t answer) {
    int32_t length = host_read(problem, sizeof problem - 1);
    problem[length > 0 ? length : 0] = 0;
    problem_is_new = true;
    switch (answer) {
    case HOST_MOMENT:
        strcpy(problem, "connect inside the task, not while its module is imported: move this into a function with @task");
        return EACCES;
    case HOST_UNREACHABLE:
        return EHOSTUNREACH;
    case HOST_CONNECTION_REFUSED:
        return ECONNREFUSED;
    case HOST_TIMED_OUT:
        return ETIMEDOUT;
    default:
        return EACCES;
    }
}

static struct {
    uint32_t length;
    uint8_t data[1024];
} first; // data for the next connect()

void socket_send_first(const void *data, uint32_t length) {
    if (length > sizeof first.data)
        return;
    memcpy(first.data, data, length);
    first.length = length;
}

int REPLACE(__syscall_connect)(int fd, const struct sockaddr_in *to, socklen_t length, UNUSED_3) {
    uint32_t first_length = first.length;
    first.length = 0;
    struct socket *s = socket_get(fd);
    if (!s)
        return no_socket(fd);
    if (s->state != UNCONNECTED)
        return -EISCONN;
    if (length < sizeof *to || to->sin_family != AF_INET)
        return -EAFNOSUPPORT;
    s->address = ntohl(to->sin_addr.s_addr);
    s->port = ntohs(to->sin_port);
    char name[MAX_NAME], request[MAX_NAME + 64 + sizeof first.data];
    name_of_address(s->address, name); // it has no characters that JSON must escape
    int size = snprintf(request, sizeof request, "{\"host\": \"%s\", \"port\": %u, \"host_tls\": true}", name, s->port);
    if (first_length) {
        memcpy(request + size + 1, first.data, first_length); // after the zero byte
        size += 1 + first_length;
    }
    struct {
        uint32_t stream, flags;
    } answer;
    int64_t result = host_call(OP_CONNECT, request, size);
    if (result < 0)
        return -connect_error(result);
    host_read(&answer, sizeof answer);
    s->stream = answer.stream;
    s->secure = answer.flags & STREAM_SECURE;
    s->sent = first_length;
    s->state = CONNECTED;
    return 0;
}

int windrow_socket_encrypted(int fd) {
    const struct socket *s = socket_get(fd);
    return s && (s->state == PAIRED || (s->state == CONNECTED && s->secure));
}

bool host_secure(const char *name) {
    uint32_t address = address_of_name(name);
    bool found = false;
    for (int fd = 0; fd < MAX_OPEN; fd++) {
        const struct socket *s = socket_get(fd);
        if (!s || s->state != CONNECTED || s->address != address)
            continue;
        if (!s->secure)
            return false;
        found = true;
    }
    return found;
}

static bool make_room(struct socket *s, uint32_t length) {
    if (length <= s->capacity - s->length)
        return true;
    uint32_t capacity = 2 * (s->length + length);
    uint8_t *received = capacity > length ? realloc(s->received, capacity) : NULL;
    if (received)
        s->received = received, s->capacity = capacity;
    return received;
}

static int receive_stream(const struct socket *s, void *to, uint32_t size, bool wait) {
    enum { BRIEFLY = 20 }; // milliseconds. The caller then polls, which a cancellation can interrupt
    int32_t request[] = {s->stream, size, wait ? BRIEFLY : 0};
    int64_t length = host_call(OP_RECEIVE, request, sizeof request);
    return length == HOST_AGAIN ? -EAGAIN : length < 0 ? -ECONNRESET : length ? host_read(to, size) : 0;
}

// Receives once. With wait, the host waits for a stream.
static int receive(struct socket *s, void *to, uint32_t size, bool peek, bool wait) {
    if (s->state == UNCONNECTED)
        return -ENOTCONN;
    if (!s->length && s->state == PAIRED)
        return s->ended ? 0 : -EAGAIN;
    if (!s->length && !peek)
        return receive_stream(s, to, size, wait);
    if (!s->length) {
        int length = make_room(s, size) ? receive_stream(s, s->received, size, wait) : -ENOMEM;
        if (length <= 0)
            return length;
        s->length = length;
    }
    uint32_t length = size < s->length ? size : s->length;
    memcpy(to, s->received, length);
    if (!peek)
        memmove(s->received, s->received + length, s->length -= length);
    return length;
}

static int send_stream(const struct socket *s, const void *from, uint32_t length, bool wait) {
    uint8_t *request = malloc(sizeof s->stream + length);
    if (!request)
        return -ENOMEM;
    memcpy(request, &s->stream, sizeof s->stream);
    memcpy(request + sizeof s->stream, from, length);
    int64_t answer = host_call(wait ? OP_SEND : OP_TRY_SEND, request, sizeof s->stream + length);
    free(request);
    if (answer < 0)
        return -EPIPE;
    if (!wait)
        host_read(&length, sizeof length);
    return length ? (int)length : -EAGAIN;
}

// Sends once. With wait, the host waits for a stream.
static int send_part(struct socket *s, const void *from, uint32_t length, bool wait) {
    if (s->state == UNCONNECTED)
        return -ENOTCONN;
    if (s->sent) {
        length = length < s->sent ? length : s->sent;
        s->sent -= length;
        return length;
    }
    if (s->state == CONNECTED)
        return send_stream(s, from, length < MAX_SEND ? length : MAX_SEND, wait);
    struct socket *to = s->peer;
    if (!to || to->ended)
        return -EPIPE;
    if (!make_room(to, length))
        return -ENOMEM;
    memcpy(to->received + to->length, from, length);
    to->length += length;
    return length;
}

// Receives or sends some bytes, and waits for that if the socket blocks. Another thread can close it meanwhile.
static int transfer(int fd, short direction, void *bytes, uint32_t length, int flags) {
    for (;;) {
        struct socket *s = socket_get(fd);
        if (!s)
            return no_socket(fd);
        bool blocks = !(flags & MSG_DONTWAIT) && !(descriptor_get(fd)->flags & O_NONBLOCK), wait = blocks && thread_is_alone();
        int result = direction == POLLIN ? receive(s, bytes, length, flags & MSG_PEEK, wait) : send_part(s, bytes, length, wait);
        if (result != -EAGAIN || !blocks || (result = poll_descriptors(&(struct pollfd){fd, direction}, 1, -1)) < 0)
            return result;
    }
}

int socket_receive(int fd, const struct iovec *to, int count, int flags) {
    for (; count && !to->iov_len; count--)
        to++;
    int total = 0; // only the first buffer is filled, as a socket may return less than requested
    while (count && (size_t)total < to->iov_len) {
        int length = transfer(fd, POLLIN, (char *)to->iov_base + total, to->iov_len - total, flags);
        if (length <= 0)
            return total ? total : length;
        total += length;
        if (!(flags & MSG_WAITALL) || flags & MSG_PEEK)
            break;
    }
    return total;
}

int socket_send(int fd, const struct iovec *from, int count, int flags) {
    int total = 0;
    for (int i = 0; i < count; i++)
        for (size_t done = 0; done < from[i].iov_len;) {
            int length = transfer(fd, POLLOUT, (char *)from[i].iov_base + done, from[i].iov_len - done, flags);
            if (length < 0)
                return total ? total : length;
            done += length;
            total += length;
        }
    return total;
}

int REPLACE(__syscall_recvfrom)(int fd, void *to, size_t size, int flags, void *address, socklen_t *address_size) {
    if (address_size)
        *address_size = 0;
    return socket_receive(fd, &(struct iovec){to, size}, 1, flags);
}

int REPLACE(__syscall_recvmsg)(int fd, struct msghdr *message, int flags, UNUSED_3) {
    message->msg_namelen = message->msg_controllen = message->msg_flags = 0;
    return socket_receive(fd, message->msg_iov, message->msg_iovlen, flags);
}

int REPLACE(__syscall_sendto)(int fd, void *from, size_t size, int flags, const void *address, socklen_t address_size) {
    return socket_send(fd, &(struct iovec){from, size}, 1, flags);
}

int REPLACE(__syscall_sendmsg)(int fd, const struct msghdr *message, int flags, UNUSED_3) {
    return message->msg_controllen ? -EOPNOTSUPP : socket_send(fd, message->msg_iov, message->msg_iovlen, flags);
}

// The core asks this function first, and has no system call for it.
int REPLACE(_try_shutdown)(int fd, int how, int *result) {
    struct socket *s = socket_get(fd);
    if (!s || s->state == UNCONNECTED)
        *result = s ? -ENOTCONN : no_socket(fd);
    else if (s->state == CONNECTED)
        *result = how == SHUT_WR ? -EOPNOTSUPP : 0; // the host can only close both directions
    else
        *result = 0;
    if (s && s->state == CONNECTED && how == SHUT_RDWR) { // threads that wait for it see its end
        host_call(OP_CLOSE, &s->stream, sizeof s->stream);
        s->state = PAIRED;
    }
    if (!*result && how != SHUT_WR)
        s->ended = true;
    if (!*result && how != SHUT_RD && s->peer)
        s->peer->ended = true;
    return true;
}

static int store_address(uint32_t address, uint16_t port, void *to, socklen_t *size) {
    struct sockaddr_in in = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(address)};
    memcpy(to, &in, *size < sizeof in ? *size : sizeof in);
    *size = sizeof in;
    return 0;
}

int REPLACE(__syscall_getsockname)(int fd, void *address, socklen_t *size, UNUSED_3) {
    return socket_get(fd) ? store_address(INADDR_LOOPBACK, 1024 + fd, address, size) : no_socket(fd);
}

int REPLACE(__syscall_getpeername)(int fd, void *address, socklen_t *size, UNUSED_3) {
    const struct socket *s = socket_get(fd);
    return !s ? no_socket(fd) : s->state == UNCONNECTED ? -ENOTCONN : store_address(s->address, s->port, address, size);
}

// Options have no effect here.
int REPLACE(__syscall_getsockopt)(int fd, int level, int name, void *value, socklen_t *size, int unused) {
    int result = level == SOL_SOCKET && name == SO_TYPE ? SOCK_STREAM : 0;
    if (*size > sizeof result)
        *size = sizeof result;
    memcpy(value, &result, *size);
    return socket_get(fd) ? 0 : no_socket(fd);
}

// A task cannot be a server.
int REPLACE(__syscall_bind)(int fd, const void *address, socklen_t size, UNUSED_3) { return -EACCES; }
int REPLACE(__syscall_listen)(int fd, int backlog, int unused, UNUSED_3) { return -EACCES; }
int REPLACE(__syscall_accept4)(int fd, void *address, socklen_t *size, UNUSED_3) { return -EINVAL; }
