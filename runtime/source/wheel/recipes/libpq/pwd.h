// The only user of a sandbox.
#pragma once
#include <sys/types.h>

struct passwd {
    char *pw_name, *pw_dir;
};

#define geteuid() ((uid_t)1000)

static inline int getpwuid_r(uid_t uid, struct passwd *entry, char *buffer, size_t size, struct passwd **result) {
    (void)uid, (void)buffer, (void)size;
    *entry = (struct passwd){.pw_name = "windrow", .pw_dir = "/tmp"};
    *result = entry;
    return 0;
}
