// A reactor that adds the two numbers in its arguments, like addrust.rs.
#include <stdint.h>
#include <stdlib.h>

#define HOST(name) __attribute__((import_module("windrow"), import_name(name)))
#define EXPORT(name) __attribute__((export_name(name)))

HOST("call") int64_t host_call(int32_t operation, const void *argument, int32_t length);
HOST("read") int32_t host_read(void *buffer, int32_t size);

enum { OUTPUT = 1 };

EXPORT("windrow_describe") int32_t describe(void) {
	static const char manifest[] = "{\"abi\": 1, \"tasks\": [{\"name\": \"add\"}]}";
	host_call(OUTPUT, manifest, sizeof manifest - 1);
	return 0;
}

// The envelope of an attempt begins with the call, such as {"args":[1,2],
EXPORT("windrow_run") int32_t run(void) {
	static char envelope[4097];
	envelope[host_read(envelope, 4096)] = 0;
	char *next = envelope;
	while (*next && *next != '[') next++;
	long long sum = 0;
	while (*next == '[' || *next == ',') sum += strtoll(next + 1, &next, 10);
	char result[24], *digit = result + sizeof result;
	unsigned long long rest = sum < 0 ? -sum : sum;
	do *--digit = '0' + rest % 10; while (rest /= 10);
	if (sum < 0) *--digit = '-';
	host_call(OUTPUT, digit, result + sizeof result - digit);
	return 0;
}
