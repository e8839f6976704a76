/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/docker_detach.h"

#include <ctype.h>

int docker_detach_parse(const char *text, struct docker_detach *ret, struct err *err)
{
    cleanup_free char *copy = str_copy(*text ? text : "ctrl-p,ctrl-q");
    struct docker_detach d = {0};
    for (char *rest = copy, *word; (word = strsep(&rest, ","));) {
        int control =
            str_starts(word, "ctrl-") && strlen(word) == 6 ? toupper((unsigned char)word[5]) : 0;
        int key = strlen(word) == 1                  ? (unsigned char)*word
                  : str_equal(word, "DEL")           ? 127
                  : control >= '@' && control <= '_' ? control - '@'
                                                     : -1;
        if (key < 0 || d.n == sizeof(d.keys))
            return err_set(err, ERR_INVALID,
                           "invalid detach keys '%.80s': expected up to 16 keys, such as ctrl-a,d",
                           text);
        d.keys[d.n++] = (char)key;
    }
    *ret = d;
    return 0;
}

bool docker_detach_scan(struct docker_detach *d, const char *input, size_t len, struct buf *out)
{
    for (size_t i = 0; i < len && d->typed < d->n; i++) {
        if (input[i] != d->keys[d->typed]) {
            buf_append(out, d->keys, d->typed);
            d->typed = 0;
        }
        if (input[i] == d->keys[d->typed])
            d->typed++;
        else
            buf_putc(out, input[i]);
    }
    return d->typed == d->n;
}
