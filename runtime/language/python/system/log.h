// The log of the attempt. It collects lines, so that those of stdout and stderr do not mix.
#pragma once
#include <stdbool.h>
#include <stdint.h>

void log_write(bool errors, const void *text, uint32_t length);
void log_flush(void);
// Ends the attempt with an error that no code in the sandbox can catch.
_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
