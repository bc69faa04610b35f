#include "thread.h"

#include <Python.h>
#include <emscripten/stack.h>
#include <pthread.h>
#include <wasi/api.h>

#include "clock.h"
#include "host.h"
#include "log.h"

enum {
    MAX_THREADS = 2048, // with coroutines; the host has the same limit
    KEYS = 128,         // of pthread_key_create
    STACK = 512 << 10,  // bytes for the variables of C in a further thread
    // Python raises RecursionError when C has used this much of a stack. It is less than all, because the engine's own
    // stack grows much faster, and its overflow would end the attempt.
    MAIN_RECURSION = 1 << 20,
    RECURSION = STACK - (64 << 10),
};
#define TURN (SECOND / 200)
#define MILLISECOND (SECOND / 1000)
#define CANCEL_SIGNAL 63 // a real-time signal, which no package uses. The SDK handles it
#define CANARY 0x5afe57ac5afe57ac

// A thread, or a coroutine of one. That has the thread's id and keys, and runs in its place.
struct thread {
    unsigned long id;
    void (*function)(void *);
    int (*coroutine)(void *);
    void *argument;
    uint64_t *stack; // its lowest address
    char *top;
    const void **specific, *own[KEYS];

    bool suspended; // another coroutine of its thread runs
    bool waits;
    condition *holds;
    void *subject;
    uint64_t until;
    int outcome; // of the wait
};

static struct thread main_thread = {.id = 1, .specific = main_thread.own}, *threads[MAX_THREADS] = {&main_thread};
static int current, living = 1, highest;
static unsigned long last_id = 1;
static uint64_t turn_ends;
static struct timer timers[TIMERS];

extern int Py_EMSCRIPTEN_SIGNAL_HANDLING; // the interpreter then calls _Py_CheckEmscriptenSignals_Helper regularly
void _emscripten_stack_restore(uintptr_t);

bool thread_is_alone(void) { return living == 1 && !timers[ALARM_TIMER].at && !timers[SOFT_LIMIT_TIMER].at; }

static void wake(struct thread *t, int outcome) {
    if (t->waits)
        t->waits = false, t->outcome = outcome;
}

static void wake_main_thread(int outcome) {
    for (int i = 0; i <= highest; i++)
        if (threads[i] && threads[i]->id == main_thread.id)
            wake(threads[i], outcome);
}

struct timer timer_set(int which, struct timer new) {
    struct timer old = timers[which];
    timers[which] = new;
    Py_EMSCRIPTEN_SIGNAL_HANDLING = !thread_is_alone();
    return old;
}

// Sends the signals that are due, and returns the time of the next one.
static uint64_t run_timers(uint64_t now) {
    uint64_t next = FOREVER;
    for (struct timer *t = timers; t < timers + TIMERS; t++) {
        if (t->at && t->at <= now) {
            t->at = t->interval ? now + t->interval : 0;
            PyErr_SetInterruptEx(t->signal);
            wake_main_thread(EINTR);
        }
        if (t->at && t->at < next)
            next = t->at;
    }
    return next;
}

// Waits in the host for at most some nanoseconds, and returns the streams that are ready. A cancellation of the task
// interrupts the main thread.
static struct streams wait_in_host(struct streams wanted, uint64_t timeout) {
    uint32_t request[2 + 2 * MAX_STREAMS], count = 0;
    for (int i = 0; i < MAX_STREAMS; i++) {
        if (wanted.receive >> i & 1)
            request[++count] = i + 1;
        if (wanted.send >> i & 1)
            request[++count] = (i + 1) | POLL_SEND;
    }
    struct streams ready = {0};
    if (!count && timeout < MILLISECOND) {
        uint64_t subscription[6] = {0, __WASI_EVENTTYPE_CLOCK, __WASI_CLOCKID_MONOTONIC, timeout}, event[4];
        host_wait(subscription, event, 1, &count);
        return ready;
    }
    // A sleep must be exact, so the next call waits for its last fraction of a millisecond.
    uint64_t milliseconds = timeout / MILLISECOND + (count && timeout % MILLISECOND);
    request[++count] = POLL_CANCELLED;
    request[0] = milliseconds > INT32_MAX ? -1 : milliseconds;
    uint8_t answers[1 + 2 * MAX_STREAMS];
    if (host_call(OP_POLL, request, 4 + 4 * count) < 0)
        return wanted; // using them reports the error
    host_read(answers, count);
    if (answers[count - 1]) {
        PyErr_SetInterruptEx(CANCEL_SIGNAL);
        wake_main_thread(EINTR);
    }
    for (uint32_t i = 1; i < count; i++)
        if (answers[i - 1])
            *(request[i] & POLL_SEND ? &ready.send : &ready.receive) |= 1u << ((request[i] & ~POLL_SEND) - 1);
    return ready;
}

// Returns the next thread that can run, and waits for one if needed. Without others, that is the current one.
__attribute__((noinline)) static int choose(bool others) {
    int from = others ? 0 : current, to = others ? highest : current;
    for (;;) {
        uint64_t now = monotonic_time(), until = run_timers(now);
        struct streams wanted = {0}, ready = {0};
        for (int i = from; i <= to; i++) {
            const struct thread *t = threads[i];
            if (!t || t->suspended)
                continue;
            if (!t->waits || (t->holds && t->holds(t->subject, &ready, &wanted)))
                until = now;
            else if (t->until < until)
                until = t->until;
        }
        if (wanted.receive || wanted.send || (until > now && until != FOREVER)) {
            ready = wait_in_host(wanted, until > now ? until - now : 0);
            now = monotonic_time();
        } else if (until == FOREVER) {
            others ? wake_main_thread(EDEADLK) : wake(threads[current], EDEADLK);
        }
        for (int i = from; i <= to; i++) {
            struct thread *t = threads[i];
            if (t && t->waits && t->holds && t->holds(t->subject, &ready, &wanted))
                wake(t, 0);
            else if (t && t->until <= now)
                wake(t, ETIMEDOUT);
        }
        for (int step = 1; step <= to - from + 1; step++) {
            int i = from + (current - from + step) % (to - from + 1);
            if (threads[i] && !threads[i]->waits && !threads[i]->suspended)
                return turn_ends = now + TURN, i;
        }
    }
}

struct stack thread_stack(void) {
    size_t size = current ? RECURSION : MAIN_RECURSION;
    return (struct stack){threads[current]->top - size, size};
}

// Makes a thread the current one, and returns its number. A new one finds its stack in the stack pointer.
static int select_thread(int next) {
    current = next;
    emscripten_stack_set_limits(threads[next]->top, thread_stack().lowest);
    _emscripten_stack_restore((uintptr_t)threads[next]->top);
    return next;
}

static void switch_to(int next) {
    if (current && *threads[current]->stack != CANARY)
        fail("compiled code has overflowed the stack of a thread");
    if (next == current)
        return;
    int error = errno;
    uintptr_t stack = emscripten_stack_get_current();
    host_switch(select_thread(next));
    _emscripten_stack_restore(stack);
    errno = error;
}

// Lets other threads run first. They could not take the GIL if the caller has it.
static void yield(void) { switch_to(choose(!PyThreadState_GetUnchecked())); }

int thread_wait(condition *holds, void *subject, uint64_t until) {
    struct thread *t = threads[current];
    t->waits = true, t->holds = holds, t->subject = subject, t->until = until;
    yield();
    return t->outcome;
}

// Runs the current thread to its end, and returns the number of the next one. It must have no frame on the stack of C,
// because leaving that would change the stack pointer again.
int ENTRY(windrow_thread)(void) {
    struct thread *t = threads[current];
    int next = t->coroutine ? t->coroutine(t->argument) : (t->function(t->argument), 0);
    threads[current] = NULL;
    if (t->coroutine) {
        threads[next]->suspended = false;
    } else {
        living--;
        Py_EMSCRIPTEN_SIGNAL_HANDLING = !thread_is_alone();
        next = choose(true);
    }
    free(t->stack);
    free(t);
    return select_thread(next);
}

// Returns the number of a new thread or coroutine, or -1.
static int create(void *argument) {
    int number = 1;
    while (number < MAX_THREADS && threads[number])
        number++;
    struct thread *t = number < MAX_THREADS ? malloc(sizeof *t) : NULL;
    uint64_t *stack = t ? aligned_alloc(16, STACK) : NULL;
    if (!stack) {
        free(t);
        return -1;
    }
    *stack = CANARY;
    *t = (struct thread){.argument = argument, .stack = stack, .top = (char *)stack + STACK, .specific = t->own};
    threads[number] = t;
    highest = number > highest ? number : highest;
    return number;
}

int REPLACE(PyThread_start_joinable_thread)(void (*function)(void *), void *argument, uint64_t *id, uintptr_t *handle) {
    int number = create(argument);
    if (number < 0)
        return -1;
    threads[number]->function = function;
    *id = *handle = threads[number]->id = ++last_id;
    living++;
    Py_EMSCRIPTEN_SIGNAL_HANDLING = true;
    return 0;
}

int coroutine_create(int (*function)(void *), void *argument) {
    int number = create(argument);
    if (number >= 0) {
        struct thread *t = threads[number];
        t->coroutine = function, t->id = threads[current]->id, t->specific = threads[current]->specific, t->suspended = true;
    }
    return number;
}

int coroutine_current(void) { return current; }

bool coroutine_exists(int number) { return number >= 0 && number <= highest && threads[number] && threads[number]->id == threads[current]->id; }

void coroutine_switch(int number) {
    threads[current]->suspended = true;
    threads[number]->suspended = false;
    switch_to(number);
}

void threads_start(void) {
    main_thread.top = (char *)emscripten_stack_get_base();
    emscripten_stack_set_limits(main_thread.top, main_thread.top - MAIN_RECURSION);
}

void threads_forget(void) {
    for (; highest; highest--)
        threads[highest] = NULL; // Python still reads their stacks when it forgets them
    living = 1;
    for (int i = 0; i < TIMERS; i++)
        timer_set(i, (struct timer){0});
}

unsigned long REPLACE(PyThread_get_thread_ident)(void) { return threads[current]->id; }
unsigned long long REPLACE(PyThread_get_thread_ident_ex)(void) { return threads[current]->id; }
void *REPLACE(pthread_getspecific)(pthread_key_t key) { return key < KEYS ? (void *)threads[current]->specific[key] : NULL; }

int REPLACE(pthread_setspecific)(pthread_key_t key, const void *value) {
    if (key >= KEYS)
        return EINVAL;
    threads[current]->specific[key] = value;
    return 0;
}

// The interpreter calls _Py_HandlePending if any of the lowest bits is set. Only builds without a GIL use this one.
#define YIELD_BIT (1u << 6)

int REPLACE(_Py_CheckEmscriptenSignals_Helper)(void) {
    static unsigned calls;
    if (++calls % 32) // 32 calls take some tens of microseconds
        return 0;
    uint64_t now = monotonic_time();
    run_timers(now);
    PyThreadState *state = PyThreadState_GetUnchecked();
    if (living > 1 && now >= turn_ends && state)
        state->eval_breaker |= YIELD_BIT;
    return 0;
}

int core__Py_HandlePending(PyThreadState *);

int REPLACE(_Py_HandlePending)(PyThreadState *state) {
    if (state->eval_breaker & YIELD_BIT) {
        state->eval_breaker &= ~YIELD_BIT;
        Py_BEGIN_ALLOW_THREADS
        yield();
        Py_END_ALLOW_THREADS
    }
    return core__Py_HandlePending(state);
}

static bool reports_deadlock;

static int raise_deadlock(void *unused) {
    reports_deadlock = false;
    PyErr_SetString(PyExc_RuntimeError, "this would wait forever, because all other threads wait, too. Threads that were started "
                                        "during the import of the module do not exist in a task");
    return -1;
}

static bool is_positive(void *counter, const struct streams *ready, struct streams *wanted) { return *(int *)counter > 0; }
static bool is_zero(void *byte, const struct streams *ready, struct streams *wanted) { return !*(char *)byte; }

// Like thread_wait. A deadlock becomes an interruption, after which Python raises an exception.
static int wait_for_lock(condition *holds, void *subject, uint64_t until) {
    int outcome = thread_wait(holds, subject, until);
    if (outcome != EDEADLK)
        return outcome;
    if (reports_deadlock)
        fail("all threads wait for locks that nobody can release");
    reports_deadlock = true;
    Py_AddPendingCall(raise_deadlock, NULL);
    return EINTR;
}

// The core's _PySemaphore, on which the locks of module threading wait.
struct semaphore {
    pthread_mutex_t mutex;
    pthread_cond_t condition;
    int counter;
};
_Static_assert(offsetof(struct semaphore, counter) == 72, "as in the core");

int REPLACE(_PySemaphore_Wait)(struct semaphore *s, int64_t nanoseconds, int detach) {
    enum { WOKEN = 0, TIMED_OUT = -2, INTERRUPTED = -3 };
    PyThreadState *state = detach && PyThreadState_GetUnchecked() ? PyEval_SaveThread() : NULL;
    int outcome = wait_for_lock(is_positive, &s->counter, nanoseconds < 0 ? FOREVER : monotonic_time() + nanoseconds);
    if (state)
        PyEval_RestoreThread(state);
    if (s->counter <= 0)
        return outcome == ETIMEDOUT ? TIMED_OUT : INTERRUPTED;
    s->counter--;
    return WOKEN;
}

// The first byte of such a lock says whether it is taken.
int REPLACE(PyThread_acquire_lock_timed)(char *taken, int64_t microseconds, int interruptible) {
    uint64_t until = *taken && microseconds > 0 ? monotonic_time() + microseconds * 1000 : FOREVER;
    while (*taken) {
        int outcome = microseconds ? wait_for_lock(is_zero, taken, until) : ETIMEDOUT;
        if (outcome == ETIMEDOUT || (outcome == EINTR && interruptible))
            return outcome == EINTR ? PY_LOCK_INTR : PY_LOCK_FAILURE;
    }
    *taken = true;
    return PY_LOCK_ACQUIRED;
}

int REPLACE(clock_nanosleep)(clockid_t clock, int flags, const struct timespec *time, struct timespec *left) {
    if (time->tv_sec < 0 || time->tv_nsec < 0 || (uint64_t)time->tv_nsec >= SECOND)
        return EINVAL;
    uint64_t now = monotonic_time(), length = time->tv_sec * SECOND + time->tv_nsec;
    uint64_t start = !(flags & TIMER_ABSTIME) ? 0 : clock == CLOCK_REALTIME ? wall_time() : now;
    uint64_t until = now + (length > start ? length - start : 0);
    if (thread_wait(NULL, NULL, until) != EINTR)
        return 0;
    now = monotonic_time();
    length = until > now ? until - now : 0;
    if (left)
        *left = (struct timespec){length / SECOND, length % SECOND};
    return EINTR;
}

// The core's own would read the clock in a loop.
void REPLACE(emscripten_thread_sleep)(double milliseconds) { thread_wait(NULL, NULL, monotonic_time() + milliseconds * 1e6); }
