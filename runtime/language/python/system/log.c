#include "log.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "host.h"

static struct line {
    uint32_t length;
    bool is_rest; // of a line whose beginning has been sent
    char text[8192];
} lines[2]; // of stdout and stderr

static void send(struct line *l) {
    if (l->length)
        host_call(OP_LOG, l->text, l->length);
    l->is_rest = l->length == sizeof l->text;
    l->length = 0;
}

void log_write(bool errors, const void *text, uint32_t length) {
    struct line *l = &lines[errors];
    const char *from = text;
    if (lines[!errors].is_rest) // the node would not recognize a secret with other text in its middle
        send(&lines[!errors]);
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
    bool first = lines[1].is_rest;
    send(&lines[first]);
    send(&lines[!first]);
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
