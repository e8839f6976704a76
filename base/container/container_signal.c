/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/container_signal.h"

#include "base/base.h"

#include <ctype.h>

/* The numbers are those of Linux, also in a client that runs elsewhere. */
enum {
    REAL_TIME_FIRST = 34,
    REAL_TIME_LAST = 64,
};

/* The names that release 0.8.0 knows. */
static int first_number(const char *name)
{
    static const struct {
        const char *name;
        int number;
    } names[] = {{"HUP", 1},   {"INT", 2},    {"QUIT", 3},  {"ILL", 4},   {"TRAP", 5},
                 {"ABRT", 6},  {"BUS", 7},    {"FPE", 8},   {"KILL", 9},  {"USR1", 10},
                 {"SEGV", 11}, {"USR2", 12},  {"PIPE", 13}, {"ALRM", 14}, {"TERM", 15},
                 {"CHLD", 17}, {"CONT", 18},  {"STOP", 19}, {"TSTP", 20}, {"TTIN", 21},
                 {"TTOU", 22}, {"URG", 23},   {"XCPU", 24}, {"XFSZ", 25}, {"VTALRM", 26},
                 {"PROF", 27}, {"WINCH", 28}, {"IO", 29},   {"PWR", 30},  {"SYS", 31}};
    if (str_starts(name, "SIG"))
        name += 3;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        if (strcmp(name, names[i].name) == 0)
            return names[i].number;
    }
    int base = 0;
    if (str_starts(name, "RTMIN")) {
        base = REAL_TIME_FIRST;
        name += 5;
        if (!*name)
            return base;
        if (*name++ != '+')
            return 0;
    }
    if (!*name || strlen(name) > 2 || strspn(name, "0123456789") != strlen(name))
        return 0;
    int number = base + atoi(name);
    return number <= REAL_TIME_LAST ? number : 0;
}

int container_signal_number(const char *name)
{
    static const struct {
        const char *name;
        int number;
    } more[] = {{"CLD", 17}, {"IOT", 6}, {"POLL", 29}, {"STKFLT", 16}};
    char upper[sizeof("SIGRTMAX-30")] = "";
    if (strlen(name) >= sizeof(upper))
        return 0;
    for (size_t i = 0; name[i]; i++)
        upper[i] = (char)toupper((unsigned char)name[i]);
    int number = first_number(upper);
    const char *rest = str_starts(upper, "SIG") ? upper + 3 : upper;
    for (size_t i = 0; i < ARRAY_SIZE(more) && number == 0; i++)
        if (strcmp(rest, more[i].name) == 0)
            number = more[i].number;
    if (number != 0 || !str_starts(rest, "RTMAX"))
        return number;
    rest += strlen("RTMAX");
    if (!*rest)
        return REAL_TIME_LAST;
    if (rest[0] != '-' || !rest[1] || strspn(rest + 1, "0123456789") != strlen(rest + 1))
        return 0;
    number = REAL_TIME_LAST - atoi(rest + 1);
    return number >= REAL_TIME_FIRST ? number : 0;
}

char *container_signal_text(const char *name)
{
    int number = name && first_number(name) == 0 ? container_signal_number(name) : 0;
    return number ? str_printf("%d", number) : str_copy(name);
}
