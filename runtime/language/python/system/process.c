#include "process.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "descriptor.h"
#include "log.h"

enum { IMPORTER = 1, MAX_ID = 1 << 22, MAX_HANDLERS = 64 };

static int id = IMPORTER; // 0 until an attempt asks for it
static void (*child_handlers[MAX_HANDLERS])(void);
static int handlers;

int process_id(void) {
    if (!id) {
        uint32_t random;
        host_random(&random, sizeof random);
        id = IMPORTER + 1 + random % (MAX_ID - IMPORTER);
    }
    return id;
}

void process_forked(void) {
    id = 0;
    for (int i = 0; i < handlers; i++)
        child_handlers[i]();
}

// Libraries such as OpenSSL notice a fork by one of these two, and then seed their generators again.
PUBLIC pid_t getpid(void) { return process_id(); }

PUBLIC int pthread_atfork(void (*before)(void), void (*parent)(void), void (*child)(void)) {
    if (child && handlers == MAX_HANDLERS)
        return ENOMEM;
    if (child)
        child_handlers[handlers++] = child;
    return 0;
}

int REPLACE(random_get)(void *to, uint32_t size) { return host_random(to, size); }
int REPLACE(__syscall_getuid32_js)(void) { return NOBODY; }
void REPLACE(_emscripten_get_progname)(char *to, int size) { strlcpy(to, "python", size); }

// The SDK fills the environment.
int REPLACE(environ_sizes_get)(uint32_t *count, uint32_t *size) { return *count = *size = 0; }
int REPLACE(environ_get)(char **pointers, char *strings) { return 0; }

int REPLACE(emscripten_resize_heap)(size_t size) {
    enum { PAGE = 1 << 16 };
    return __builtin_wasm_memory_grow(0, (size - 1) / PAGE + 1 - __builtin_wasm_memory_size(0)) != (size_t)-1;
}

size_t REPLACE(emscripten_get_heap_max)(void) { return 0xffff0000; }

// Ending the process must not count as the success of the task.
void REPLACE(exit)(int status) { fail("compiled code has called exit(%d)", status); }
void REPLACE(proc_exit)(int status) { system_exit(status); }

// After a trap, the host knows whether the cause was a lack of memory.
void REPLACE(_abort_js)(void) {
    log_flush();
    __builtin_trap();
}

void REPLACE(__assert_fail)(const char *condition, const char *file, int line, const char *function) {
    fail("an assertion in compiled code has failed: %s (%s:%d)", condition, file, line);
}

void REPLACE(__call_sighandler)(void (*handler)(int), int signal) { handler(signal); }
int REPLACE(_setitimer_js)(int which, double milliseconds) { return -ENOSYS; } // Python has timers of its own
int REPLACE(_emscripten_system)(const char *command) { return command ? -ENOSYS : 0; }
void REPLACE(_emscripten_runtime_keepalive_clear)(void) {}
int REPLACE(emscripten_set_up_async_input_device_js)(void) { return 0; }
char *REPLACE(_Py_emscripten_runtime)(void) { return strdup("Windrow"); }
