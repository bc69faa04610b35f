// strftime with the flags, widths and conversions of Linux's C library. The core's returns nothing if it meets one of them.
#include <ctype.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <wchar.h>

#include "host.h"

size_t core_strftime_l(char *to, size_t size, const char *format, const struct tm *t, locale_t locale);

enum { MAX_TEXT = 128 };

// Writes a conversion without flags, and reports whether it exists.
static int convert(char text[MAX_TEXT], char conversion, const struct tm *t, locale_t locale) {
    struct tm copy = *t;
    if (conversion == 's')
        snprintf(text, MAX_TEXT, "%lld", (long long)mktime(&copy));
    else if (conversion == 'Z')
        snprintf(text, MAX_TEXT, "%s", t->tm_zone ? t->tm_zone : t->tm_isdst < 0 ? "" : (tzset(), tzname[t->tm_isdst > 0]));
    else if (conversion && strchr("aAbBcCdDeFgGhHIjklmMnpPrRStTuUVwWxXyYz%", conversion)) {
        char same = conversion == 'k' ? 'H' : conversion == 'l' ? 'I' : conversion == 'P' ? 'p' : conversion;
        text[core_strftime_l(text, MAX_TEXT, (char[]){'%', same, 0}, t, locale)] = 0;
    } else
        return 0;
    return 1;
}

// A conversion with its flags.
struct field {
    char padding, conversion; // padding is 0 for the usual one
    int upper, swap, width;
};

static const char *read_field(const char *format, struct field *f) {
    for (*f = (struct field){0}; *format && strchr("_-0^#", *format); format++)
        if (*format == '^' || *format == '#')
            *(*format == '^' ? &f->upper : &f->swap) = 1;
        else
            f->padding = *format;
    for (; isdigit(*format) && f->width < 100000; format++)
        f->width = f->width * 10 + *format - '0';
    format += *format == 'E' || *format == 'O';
    f->conversion = *format;
    return format + (*format != 0);
}

// Applies the flags to the text of a conversion. It returns the text, and sets the padding and the width.
static const char *adjust(char *text, struct field *f) {
    int lower = f->conversion == 'P' || (f->swap && strchr("pZ", f->conversion));
    if (lower || f->upper || (f->swap && strchr("aAbBh", f->conversion)))
        for (char *c = text; *c; c++)
            *c = lower ? tolower(*c) : toupper(*c);
    if (strchr("CdegGHIjklmMSuUVwWyY", f->conversion)) {
        if (f->padding != '-' && (int)strlen(text) > f->width)
            f->width = strlen(text);
        if (!f->padding)
            f->padding = strchr("ekl", f->conversion) ? '_' : '0';
        while (text[1] && (*text == '0' || *text == ' '))
            text++;
    }
    f->padding = f->padding == '0' ? '0' : ' ';
    return text;
}

size_t REPLACE(strftime_l)(char *to, size_t size, const char *format, const struct tm *t, locale_t locale) {
    size_t length = 0;
    while (*format) {
        char buffer[MAX_TEXT];
        struct field f = {0};
        const char *text = format;
        format = *format == '%' ? read_field(format + 1, &f) : format + 1;
        size_t count = format - text;
        if (convert(buffer, f.conversion, t, locale))
            count = strlen(text = adjust(buffer, &f));
        else
            f.padding = f.padding == '0' ? '0' : ' ';
        size_t padding = (size_t)f.width > count ? f.width - count : 0;
        if (padding + count >= size - length)
            return 0;
        memset(to + length, f.padding, padding);
        memcpy(to + length + padding, text, count);
        length += padding + count;
    }
    if (size)
        to[length] = 0;
    return length;
}

// Python passes only ASCII here, and copies other characters itself.
size_t REPLACE(wcsftime_l)(wchar_t *to, size_t size, const wchar_t *format, const struct tm *t, locale_t locale) {
    size_t length = wcstombs(NULL, format, 0);
    char *narrow = length == (size_t)-1 ? NULL : malloc(length + 1 + size);
    if (!narrow)
        return 0;
    wcstombs(narrow, format, length + 1);
    char *text = narrow + length + 1;
    length = system_strftime_l(text, size, narrow, t, locale) ? mbstowcs(to, text, size) : 0;
    free(narrow);
    return length == (size_t)-1 ? 0 : length;
}
