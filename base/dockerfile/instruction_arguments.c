/* SPDX-License-Identifier: Apache-2.0 */
/* The arguments of instructions: lists, ports and volumes. */
#include "base/dockerfile/dockerfile.h"

#include "base/base.h"

#include <jansson.h>

enum {
    PORT_MAX = 65535,
    SET_MAX = 4096, /* ports or volumes; a larger range stays one entry */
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
