// What the system library imports from the host, and how it names functions for runtime/link.
#pragma once
#include <stdint.h>

#define IMPORT(module, name) __attribute__((import_module(module), import_name(name)))

#define PUBLIC __attribute__((visibility("default"))) // libraries find it, also if the core has the same name
#define REPLACE(name) PUBLIC system_##name            // it replaces an import or a function of the core
#define ENTRY(name) PUBLIC export_##name              // the host calls it

IMPORT("wasi_snapshot_preview1", "clock_time_get") int32_t host_clock(int32_t clock, int64_t precision, uint64_t *nanoseconds);
IMPORT("wasi_snapshot_preview1", "random_get") int32_t host_random(void *to, uint32_t size);
IMPORT("wasi_snapshot_preview1", "poll_oneoff") int32_t host_wait(const void *subscriptions, void *events, int32_t count, uint32_t *ready);
IMPORT("wasi_snapshot_preview1", "proc_exit") _Noreturn void host_exit(int32_t code);

// Continues the thread with a number, or starts it with the entry point windrow_thread. It returns when another thread
// names the caller.
IMPORT("windrow", "switch") void host_switch(int32_t thread);

// Windrow's ABI, which docs/reference/abi.md describes.
IMPORT("windrow", "call") int64_t host_call(int32_t operation, const void *data, int32_t size);
IMPORT("windrow", "read") int32_t host_read(void *to, int32_t capacity);

enum {
    OP_FAIL = 2,
    OP_LOG = 3,
    OP_FILES = 12,

    // Byte streams to connections. Integers are little-endian.
    OP_CONNECT = 13, // {"host", "port", "host_tls"}      -> u32 stream, u32 flags
    OP_SEND = 14,    // u32 stream, data
    OP_RECEIVE = 15, // u32 stream, u32 limit, i32 milliseconds (-1: no limit) -> data; nothing at the end
    OP_CLOSE = 16,   // u32 stream
    OP_POLL = 17,    // i32 milliseconds, u32 streams... -> a byte for each, 1 if it is ready
    OP_TRY_SEND = 18, // u32 stream, data                 -> u32 number of bytes that were sent without waiting
};

#define MAX_STREAMS 32
#define STREAM_SECURE 1     // flag of OP_CONNECT: the stream needs no TLS in the sandbox
#define POLL_CANCELLED 0    // in place of a stream in OP_POLL: wait until the task is cancelled
#define POLL_SEND (1u << 31) // added to a stream's number in OP_POLL: wait until it accepts bytes

// Errors of these operations.
enum { HOST_MOMENT = -6, HOST_AGAIN = -8, HOST_UNREACHABLE = -9, HOST_CONNECTION_REFUSED = -10, HOST_TIMED_OUT = -11 };
