/* SPDX-License-Identifier: Apache-2.0 */
#include "base/dockerfile/chmod_mode.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum {
    MODE_BITS = 07777,
};

/* The bits that the letters at *@text stand for, in all three classes. */
static mode_t read_permissions(const char **text, mode_t mode)
{
    mode_t bits = 0;
    for (; **text && strchr("rwxXstugo", **text); ++*text) {
        static const char letters[] = "rwxst";
        static const mode_t values[] = {0444, 0222, 0111, 06000, 01000};
        const char *letter = strchr(letters, **text);
        if (letter)
            bits |= values[letter - letters];
        else if (**text == 'X')
            bits |= S_ISDIR(mode) || (mode & 0111) ? 0111 : 0;
        else
            bits |= (mode >> (**text == 'u' ? 6 : **text == 'g' ? 3 : 0) & 7) * 0111;
    }
    return bits;
}

bool chmod_mode_apply(const char *text, mode_t *mode)
{
    if (*text && !text[strspn(text, "01234567")]) {
        unsigned long bits = strtoul(text, NULL, 8);
        *mode = (*mode & S_IFMT) | (mode_t)(bits & MODE_BITS);
        return bits <= MODE_BITS;
    }
    do {
        mode_t who = 0;
        for (; *text && strchr("ugoa", *text); text++)
            who |= *text == 'u' ? 04700 : *text == 'g' ? 02070 : *text == 'o' ? 01007 : MODE_BITS;
        who = who ? who : MODE_BITS;
        if (!*text || !strchr("+-=", *text))
            return false;
        while (*text && strchr("+-=", *text)) {
            char action = *text++;
            mode_t bits = read_permissions(&text, *mode) & who;
            *mode = action == '-' ? *mode & ~bits : (action == '=' ? *mode & ~who : *mode) | bits;
        }
    } while (*text++ == ',');
    return text[-1] == '\0';
}
