// Sockets: streams of the host, and pairs within the sandbox. A pipe is a pair, too.
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/uio.h>

#include "host.h"

struct socket {
    enum { UNCONNECTED, CONNECTED, PAIRED } state;
    uint32_t address;              // of the other side, in host byte order
    uint16_t port;
    uint32_t stream;               // its number in the host
    bool secure;                   // STREAM_SECURE
    uint32_t sent;                 // bytes of the next writes that connect() has already sent
    struct socket *peer;           // of a pair, until it is closed
    bool ended;                    // the peer sends nothing more
    uint8_t *received;             // not read yet
    uint32_t length, capacity;     // of received
};

// These return the number of bytes, or a negative errno. The flags are those of recv and send.
int socket_receive(int fd, const struct iovec *to, int count, int flags);
int socket_send(int fd, const struct iovec *from, int count, int flags);

int socket_pair(int fds[2]); // returns 0, or a negative errno
void socket_close(struct socket *s);
// Reports whether there are connections to a host, and all of them are secure.
bool host_secure(const char *name);

// libpq uses the following, too.

// Returns once why the host has refused the latest connect(), or "".
PUBLIC const char *connect_problem(void);
// Reports whether nobody can read or change what a socket carries, so that TLS has nothing to do.
PUBLIC int windrow_socket_encrypted(int fd);
// Lets connect() send data with its request, which saves libpq a round trip. The caller must then write the same data.
// Call it right before connect().
PUBLIC void socket_send_first(const void *data, uint32_t length);
