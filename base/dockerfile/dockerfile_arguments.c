/* SPDX-License-Identifier: Apache-2.0 */
/* The arguments of instructions: lists, ports, volumes and file modes. */
#include "base/dockerfile/dockerfile.h"

#include "base/base.h"

#include <jansson.h>
#include <sys/stat.h>

enum {
    PORT_MAX = 65535,
    SET_MAX = 4096, /* ports or volumes; a larger range stays one entry */
    MODE_BITS = 07777,
};

json_t *dockerfile_exec_form(const char *text)
{
    json_auto_t *list = *text == '[' ? json_loads(text, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    for (size_t i = 0; i < json_array_size(list); i++)
        if (!json_is_string(json_array_get(list, i)))
            return NULL;
    return json_incref(list);
}

struct build_arguments dockerfile_arguments(const char *text, const struct build_scope *scope)
{
    struct build_arguments arguments = {0};
    json_auto_t *list = dockerfile_exec_form(text);
    for (size_t i = 0; list ? i < json_array_size(list) : *text != '\0'; i++) {
        cleanup_free char *word =
            list ? str_copy(json_string_value(json_array_get(list, i))) : dockerfile_word(&text);
        LIST_ADD(arguments.words) = dockerfile_expand(str_or_empty(word), scope, true);
    }
    return arguments;
}

static int add_key(struct build_scope *set, const char *key, struct err *err)
{
    if (set->pairs_n == SET_MAX)
        return err_set(err, ERR_INVALID, "too many ports or volumes (limit %d)", SET_MAX);
    recipe_set(&set->pairs, &set->pairs_n, key, "");
    return 0;
}

/* "[HOST:]FIRST[-LAST][/PROTOCOL]" */
static int add_port(const char *text, struct build_scope *set, struct err *err)
{
    static const char *const protocols[] = {"/tcp", "/udp", "/sctp"};
    const char *colon = strrchr(text, ':'), *begin = colon ? colon + 1 : text;
    char *end;
    unsigned long first = strtoul(begin, &end, 10);
    unsigned long last = *end == '-' ? strtoul(end + 1, &end, 10) : first;
    size_t i = 0;
    while (*end && i < ARRAY_SIZE(protocols) && strcasecmp(end, protocols[i]) != 0)
        i++;
    if (end == begin || first > last || last > PORT_MAX || i == ARRAY_SIZE(protocols))
        return err_set(err, ERR_INVALID, "invalid port '%.40s'", text);
    if (last - first >= SET_MAX / 4) {
        cleanup_free char *range = str_printf("%lu-%lu%s", first, last, protocols[i]);
        return add_key(set, range, err);
    }
    int rv = 0;
    for (; first <= last && rv == 0; first++) {
        cleanup_free char *port = str_printf("%lu%s", first, protocols[i]);
        rv = add_key(set, port, err);
    }
    return rv;
}

int dockerfile_add_ports(const struct instruction *step, const struct build_scope *scope,
                         struct build_scope *set, struct err *err)
{
    cleanup_free char *text = dockerfile_expand(step->rest, scope, true);
    int rv = 0;
    for (char *rest = text, *word; rv == 0 && (word = strsep(&rest, " \t\n"));)
        rv = *word ? add_port(word, set, err) : 0;
    return rv;
}

int dockerfile_add_volumes(const struct instruction *step, const struct build_scope *scope,
                           struct build_scope *set, struct err *err)
{
    cleanup_of(build_arguments) struct build_arguments paths =
        dockerfile_arguments(step->rest, scope);
    int rv = 0;
    for (size_t i = 0; i < paths.words_n && rv == 0; i++)
        rv = *paths.words[i] ? add_key(set, paths.words[i], err)
                             : err_set(err, ERR_INVALID, "the path of a volume cannot be empty");
    return rv;
}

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

bool dockerfile_chmod(const char *text, mode_t *mode)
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
