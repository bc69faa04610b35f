// Threads, timers and all waiting. One thread runs at a time, until it waits or has computed for 5 ms in Python. The host
// only keeps a call stack for each.
#pragma once
#include <poll.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FOREVER UINT64_MAX

// Streams of the host, with bit n-1 for stream n.
struct streams {
    uint32_t receive, send;
};

// Reports whether a thread can continue, given the streams that are known to be ready. It adds those that it waits for.
typedef bool condition(void *subject, const struct streams *ready, struct streams *wanted);

// Lets other threads run until the condition holds, which can be NULL, or until a time of monotonic_time. It returns 0,
// ETIMEDOUT, EINTR after a signal, or EDEADLK if nothing can end the wait.
int thread_wait(condition *holds, void *subject, uint64_t until);
// Like poll. It returns the number of ready descriptors, or a negative errno.
int poll_descriptors(struct pollfd *list, int count, int milliseconds);
// Reports whether nothing else can happen while the caller waits: there are no other threads and no timers.
bool thread_is_alone(void);

void threads_start(void);  // before Python starts
void threads_forget(void); // ends all but the main thread, and all timers, as fork does

// The part of the current stack that Python can use.
struct stack {
    char *lowest;
    size_t size;
} thread_stack(void);

// Coroutines are further stacks of the current thread, which has a number, too. Their function returns the one to continue.
int coroutine_create(int (*function)(void *), void *argument); // returns its number, or -1
int coroutine_current(void);
bool coroutine_exists(int number); // in this thread
void coroutine_switch(int number);

enum { ALARM_TIMER, SOFT_LIMIT_TIMER, TIMERS };

// A timer sends a signal to Python at a time of monotonic_time.
struct timer {
    uint64_t at, interval; // at is 0 if it is not set
    int signal;
};

struct timer timer_set(int which, struct timer new); // returns the old one
