#include "clock.h"

#include <Python.h>
#include <time.h>

#include "host.h"
#include "log.h"

static struct {
    uint64_t wall, monotonic;
} paused;
static uint64_t ahead, started; // of the host's monotonic clock; and the time at which the attempt first read it
static bool resumes;

static uint64_t host_time(int clock) {
    uint64_t time = 0;
    host_clock(clock, 1, &time);
    return time;
}

uint64_t wall_time(void) { return host_time(CLOCK_REALTIME); }

uint64_t monotonic_time(void) {
    uint64_t now = host_time(CLOCK_MONOTONIC) + ahead;
    if (resumes) {
        int64_t missed = (wall_time() - paused.wall) - (now - paused.monotonic);
        if (paused.wall && missed > 0)
            ahead += missed, now += missed;
        resumes = false, started = now;
    }
    return now;
}

void clock_pause(void) { paused.monotonic = monotonic_time(), paused.wall = wall_time(); }
void clock_resume(void) { resumes = true; } // most attempts read no clock

int REPLACE(clock_time_get)(int clock, int64_t precision, uint64_t *time) {
    *time = clock == CLOCK_REALTIME ? wall_time() : monotonic_time();
    if (clock > CLOCK_MONOTONIC) // the host has no clock for processor time
        *time -= started;
    return 0;
}

int REPLACE(clock_res_get)(int clock, uint64_t *resolution) { return *resolution = 1, 0; }
double REPLACE(emscripten_get_now)(void) { return monotonic_time() / 1e6; }
double REPLACE(emscripten_date_now)(void) { return wall_time() / 1e6; }

enum { DAY = 86400, DAYS_IN_400_YEARS = 146097, MARCH_0000 = -719468 }; // the last is in days since 1970

static int64_t floor_divide(int64_t a, int64_t b) { return a / b - (a % b < 0); }

// Returns the days since 1970 of the first day of a month, which counts from 0 and can be beyond the year. Years begin in
// March here, so that a leap day is their last.
static int64_t first_day(int64_t year, int64_t month) {
    int64_t years = floor_divide(month - 2, 12);
    year += years, month -= 2 + 12 * years;
    return MARCH_0000 + 365 * year + floor_divide(year, 4) - floor_divide(year, 100) + floor_divide(year, 400) + (153 * month + 2) / 5;
}

static int64_t to_seconds(const struct tm *t) {
    return (first_day(t->tm_year + 1900ll, t->tm_mon) + t->tm_mday - 1) * DAY + t->tm_hour * 3600ll + t->tm_min * 60ll + t->tm_sec;
}

static void to_fields(int64_t seconds, struct tm *t) {
    int64_t days = floor_divide(seconds, DAY), rest = seconds - days * DAY;
    int64_t year = 1970 + floor_divide(days * 400, DAYS_IN_400_YEARS) + 1;
    while (first_day(year, 0) > days)
        year--;
    int month = 11;
    while (first_day(year, month) > days)
        month--;
    *t = (struct tm){.tm_sec = rest % 60, .tm_min = rest / 60 % 60, .tm_hour = rest / 3600, .tm_mday = days - first_day(year, month) + 1,
                     .tm_mon = month, .tm_year = Py_MAX(INT_MIN, Py_MIN(year, INT_MAX) - 1900),
                     .tm_wday = days + 4 - 7 * floor_divide(days + 4, 7), .tm_yday = days - first_day(year, 0)};
}

void REPLACE(_gmtime_js)(int64_t seconds, struct tm *t) { to_fields(seconds, t); }

int64_t REPLACE(_timegm_js)(struct tm *t) {
    int64_t seconds = to_seconds(t);
    to_fields(seconds, t);
    return seconds;
}

static PyObject *zone_function;
static char *abbreviations[2]; // the core's buffers for winter and summer, from which it takes tm_zone

struct zone {
    int offset, summer;
};

void clock_set_zone(PyObject *function) { Py_XSETREF(zone_function, Py_XNewRef(function)); }

static struct zone zone_at(int64_t seconds) {
    struct zone z = {0};
    const char *name = "UTC";
    tzset();
    if (!zone_function)
        return strcpy(abbreviations[0], name), z;
    PyGILState_STATE state = PyGILState_Ensure();
    PyObject *raised = PyErr_GetRaisedException(), *answer = PyObject_CallFunction(zone_function, "L", seconds);
    if (!answer || !PyArg_ParseTuple(answer, "ips", &z.offset, &z.summer, &name)) {
        PyErr_Print();
        fail("the local time zone cannot be read; the log has the traceback");
    }
    strlcpy(abbreviations[z.summer], name, TZNAME_MAX + 1);
    Py_DECREF(answer);
    PyErr_SetRaisedException(raised);
    PyGILState_Release(state);
    return z;
}

void REPLACE(_tzset_js)(long *west, int *has_summer, char *winter, char *summer) {
    *west = *has_summer = 0;
    abbreviations[0] = strcpy(winter, "UTC");
    abbreviations[1] = strcpy(summer, "UTC");
}

void REPLACE(_localtime_js)(int64_t seconds, struct tm *t) {
    struct zone z = zone_at(seconds);
    to_fields(seconds + z.offset, t);
    t->tm_isdst = z.summer, t->tm_gmtoff = z.offset, t->tm_zone = abbreviations[z.summer];
}

int64_t REPLACE(_mktime_js)(struct tm *t) {
    int64_t local = to_seconds(t);
    // A time that exists twice or never has the offset from before the change, unless tm_isdst says otherwise.
    struct zone z = zone_at(local - DAY), later = zone_at(local + DAY);
    if (zone_at(local - z.offset).offset != z.offset && zone_at(local - later.offset).offset == later.offset)
        z = later;
    for (int months = 0; t->tm_isdst >= 0 && z.summer != !!t->tm_isdst && months < 12; months++)
        if ((later = zone_at(local + DAY + months * 30ll * DAY)).summer == !!t->tm_isdst)
            z = later;
    system__localtime_js(local - z.offset, t);
    return local - z.offset;
}
