// The host's functions: Windrow's ABI 1 (docs/reference/abi.md).
#pragma once
#include <stddef.h>
#include <stdint.h>

#define IMPORT(name) __attribute__((import_module("windrow"), import_name(name)))
#define EXPORT(name) __attribute__((export_name(name)))

IMPORT("call") int64_t host_call(int32_t op, const void *ptr, int32_t len);
IMPORT("read") int32_t host_read(void *ptr, int32_t cap);

enum {
	OP_FAIL = 2,
	OP_FILES = 12, // returns the next tar archive to mount, or nothing
};
