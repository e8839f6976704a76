/* SPDX-License-Identifier: Apache-2.0 */
#include "store/author.h"

#include "base/base.h"

bool author_commit_is_valid(const char *commit)
{
    size_t len = strspn(str_or_empty(commit), "0123456789abcdef");
    return (len == 40 || len == 64) && commit[len] == '\0';
}

bool author_is_empty(const struct author *author)
{
    return !*str_or_empty(author->name) && !*str_or_empty(author->commit);
}

char *author_person(const char *name)
{
    const char *via = strstr(name, AUTHOR_VIA LOGIN_TOKEN_PREFIX);
    return via ? str_printf("%.*s", (int)(via - name), name) : str_copy(name);
}

void author_set(struct author *author, const char *name, const char *commit)
{
    char clean[AUTHOR_NAME_SIZE];
    str_fill(clean, sizeof(clean), str_or_empty(name));
    for (unsigned char *c = (unsigned char *)clean; *c; c++)
        if (*c < ' ' || *c > '~')
            *c = '?';
    struct author copy = {.name = *clean ? str_copy(clean) : NULL,
                          .commit = author_commit_is_valid(commit) ? str_copy(commit) : NULL};
    record_release(&author_type, author);
    *author = copy;
}
