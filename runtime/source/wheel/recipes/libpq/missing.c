// Functions of PostgreSQL's library port that depend on the system.
#include "postgres_fe.h"

#undef strerror
#undef strerror_r

// Describes an error. If the host has refused to connect, it has said what to do.
char *pg_strerror_r(int error, char *buffer, size_t size) {
    const char *problem = connect_problem();
    return (char *)(*problem ? problem : strerror(error));
}

char *pg_strerror(int error) { return strerror(error); }

bool pg_strong_random(void *to, size_t length) {
    for (uint8_t *at = to; length;) {
        size_t part = Min(length, 256); // the limit of getentropy
        if (getentropy(at, part))
            return false;
        at += part;
        length -= part;
    }
    return true;
}

int timingsafe_bcmp(const void *a, const void *b, size_t length) {
    volatile uint8_t different = 0;
    for (size_t i = 0; i < length; i++)
        different |= ((const uint8_t *)a)[i] ^ ((const uint8_t *)b)[i];
    return different != 0;
}

// Keeps the addresses that the runtime has made up out of error messages.
char *pg_inet_net_ntop(int family, const void *address, int bits, char *to, size_t size) { return NULL; }

int getpeereid(int fd, uid_t *uid, gid_t *gid) {
    errno = ENOSYS;
    return -1;
}
