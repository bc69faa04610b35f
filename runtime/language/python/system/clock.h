// Clocks and the calendar.
#pragma once
#include <stdint.h>

#define SECOND 1000000000ull

uint64_t wall_time(void);      // nanoseconds since 1970
uint64_t monotonic_time(void); // nanoseconds

// The host's monotonic clock stands still while an image is not in use. These let it move on as much as the wall clock.
void clock_pause(void);
void clock_resume(void);

// Sets the local time zone: NULL for UTC, or a function of Python that receives seconds since 1970, and returns the
// offset in seconds, whether it is summer time, and the abbreviation.
struct _object;
void clock_set_zone(struct _object *function);
