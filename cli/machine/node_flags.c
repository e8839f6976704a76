/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/node_flags.h"

#include "base/base.h"
#include "cli/machine/cluster_access.h"

#include <ctype.h>

enum {
    PAIR_MAX = 512,
};

static const char special[] = "\"'\\$`";

static void split_pair(const char *word, struct pair **pairs, size_t *n)
{
    cleanup_free char *key = str_printf("%.*s", (int)strcspn(word, "="), word);
    const char *equals = strchr(word, '=');
    pairs_set(pairs, n, key, equals ? equals + 1 : "");
}

int node_flags_add_pair(const char *word, struct pair **pairs, size_t *n, struct err *err)
{
    bool plain =
        strchr(word, '=') && *word != '=' && !strpbrk(word, special) && strlen(word) <= PAIR_MAX;
    for (const char *c = word; *c; c++)
        plain &= *c != ' ' && !iscntrl((unsigned char)*c);
    if (!plain)
        return err_set(err, ERR_INVALID,
                       "'%.60s' must be a short KEY=VALUE without spaces, quotes, \\ or $", word);
    split_pair(word, pairs, n);
    return 0;
}

static void set(char **text, const char *value)
{
    free(*text);
    *text = str_copy(value);
}

static bool take(struct machine_spec *s, const char *flag, const char *value)
{
    if (str_equal(flag, "--name"))
        set(&s->name, value);
    else if (str_equal(flag, "--address"))
        set(&s->address, value);
    else if (str_equal(flag, "--advertise"))
        set(&s->advertise, value);
    else if (str_equal(flag, "--oci-runtime") && !strchr(value, '='))
        set(&s->runtime, value);
    else if (str_equal(flag, "--swap"))
        set(&s->swap, value);
    else if (str_equal(flag, "--label"))
        split_pair(value, &s->labels, &s->labels_n);
    else if (str_equal(flag, "--resource"))
        split_pair(value, &s->resources, &s->resources_n);
    else
        return false;
    return true;
}

static void parse(const char *options, struct machine_spec *s, struct buf *others)
{
    cleanup_free char *copy = str_copy(options);
    char *rest = NULL;
    for (char *word = strtok_r(copy, " ", &rest), *next; word; word = next) {
        cleanup_free char *flag = str_printf("%.*s", (int)strcspn(word, "="), word);
        const char *equals = strchr(word, '=');
        next = strtok_r(NULL, " ", &rest);
        if (str_equal(word, "--witness"))
            set(&s->role, "witness");
        else if (!take(s, flag, equals ? equals + 1 : str_or_empty(next)))
            buf_printf(others, " %s", word);
        else if (!equals && next)
            next = strtok_r(NULL, " ", &rest);
    }
}

void node_flags_read(const char *options, struct machine_spec *ret)
{
    cleanup_buf struct buf others = BUF_INIT;
    parse(options, ret, &others);
}

struct rewrite {
    bool keep;
    struct buf options, changes; /* each item with its separator in front */
};

static void put_value(struct rewrite *r, const char *flag, const char *was, const char *value,
                      bool keep)
{
    value = !value && keep ? was : value;
    if (value)
        buf_printf(&r->options, " --%s %s", flag, value);
    if (!str_equal(was, value))
        buf_printf(&r->changes, ", %s %s", flag, value ? value : "reset to default");
}

/* Without the option, the daemon would leave its swap file on. */
static void put_swap(struct rewrite *r, const char *was, const struct machine_spec *spec)
{
    const char *size = spec->swap;
    if ((!size && was && !r->keep) || ((size || was) && str_equal(spec->role, "witness")))
        size = "off";
    put_value(r, "swap", was, size, r->keep);
}

static void put_pairs(struct rewrite *r, const char *flag, const struct pair *was, size_t was_n,
                      const struct pair *now, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        buf_printf(&r->options, " --%s %s=%s", flag, now[i].key, now[i].value);
        if (!str_equal(pair_get(was, was_n, now[i].key), now[i].value))
            buf_printf(&r->changes, ", %s %s=%s", flag, now[i].key, now[i].value);
    }
    for (size_t i = 0; i < was_n; i++) {
        if (pair_get(now, n, was[i].key))
            continue;
        if (r->keep)
            buf_printf(&r->options, " --%s %s=%s", flag, was[i].key, was[i].value);
        else
            buf_printf(&r->changes, ", no %s %s", flag, was[i].key);
    }
}

int node_flags_change(const char *options, const struct machine_spec *spec, bool keep, char **ret,
                      struct buf *changes, struct err *err)
{
    cleanup_of(machine_spec) struct machine_spec was = {0};
    struct rewrite r = {.keep = keep};
    parse(options, &was, &r.options);
    put_value(&r, "name", was.name, spec->name, true);
    put_value(&r, "address", was.address, spec->address, true);
    put_value(&r, "advertise", was.advertise, spec->advertise, true);
    put_value(&r, "oci-runtime", was.runtime, spec->runtime, keep);
    put_swap(&r, was.swap, spec);
    put_pairs(&r, "label", was.labels, was.labels_n, spec->labels, spec->labels_n);
    put_pairs(&r, "resource", was.resources, was.resources_n, spec->resources, spec->resources_n);
    bool witness = str_equal(spec->role, "witness") || (keep && was.role);
    if (witness)
        buf_puts(&r.options, " --witness");
    if (witness != (was.role != NULL))
        buf_printf(&r.changes, ", role %s", witness ? "witness" : "member");
    cleanup_free char *written = buf_take(&r.options);
    cleanup_free char *differs = buf_take(&r.changes);
    if (*differs && (strpbrk(options, special) || strpbrk(written, special)))
        return err_set(err, ERR_UNSUPPORTED,
                       "cannot change the options in /etc/default/wherry, because they contain "
                       "quotes, \\ or $: edit them manually");
    if (*differs && changes)
        buf_puts(changes, differs + strlen(", "));
    *ret = str_copy(*differs ? written + strspn(written, " ") : options);
    return 0;
}
