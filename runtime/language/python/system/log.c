#include "log.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "host.h"

static struct line {
    uint32_t length;
    char text[8192];
} lines[2]; // of stdout and stderr

static void send(struct line *l) {
    if (l->length)
        host_call(OP_LOG, l->text, l->length);
    l->length = 0;
}

void log_write(bool errors, const void *text, uint32_t length) {
    struct line *l = &lines[errors];
    const char *from = text;
    while (length) {
        uint32_t part = sizeof l->text - l->length;
        if (part > length)
            part = length;
        memcpy(l->text + l->length, from, part);
        l->length += part;
        from += part;
        length -= part;
        if (l->length == sizeof l->text || (!length && from[-1] == '\n'))
            send(l);
    }
}

void log_flush(void) {
    send(&lines[0]);
    send(&lines[1]);
}

void fail(const char *format, ...) {
    char message[900], json[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    for (char *c = message; *c; c++)
        if (*c < ' ' || *c == '"' || *c == '\\') // char has a sign, so this includes all that is not ASCII
            *c = '?';
    log_flush();
    host_call(OP_FAIL, json, snprintf(json, sizeof json, "{\"type\": \"runtime\", \"message\": \"%s\"}", message));
    host_exit(1);
}
