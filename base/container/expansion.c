/* SPDX-License-Identifier: Apache-2.0 */
#include "base/container/expansion.h"

#include "base/base.h"

/* In the order in which they are tried. */
enum source {
    SOURCE_FACT,
    SOURCE_VARIABLE,
    SOURCE_SECRET,
};

struct entry {
    const char *name; /* not terminated */
    size_t name_len;
    enum source source;
    const char *value;
    bool is_open;      /* its value is being expanded */
    bool is_done;      /* @result is its value */
    struct buf result; /* of a variable */
    bool has_secret;
};

struct expansion {
    struct entry *entries; /* the variables come first, in their order */
    size_t entries_n;
    struct entry **sorted; /* by name, then source */
    size_t total_bytes;
    int depth;
};

static int compare_name(const struct entry *e, const char *name, size_t len)
{
    const int order = memcmp(e->name, name, e->name_len < len ? e->name_len : len);
    return order ? order : (e->name_len > len) - (e->name_len < len);
}

static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = *(struct entry *const *)a, *y = *(struct entry *const *)b;
    const int order = compare_name(x, y->name, y->name_len);
    if (order || x->source != y->source)
        return order ? order : (int)x->source - (int)y->source;
    return (x < y) - (x > y); /* the last one wins, as in the container's environment */
}

static void add_assignment(struct expansion *x, const char *text, enum source source)
{
    const size_t len = strcspn(text, "=");
    LIST_ADD(x->entries) = (struct entry){.name = text,
                                          .name_len = len,
                                          .source = source,
                                          .value = text + len + (text[len] == '='),
                                          .has_secret = source == SOURCE_SECRET};
}

struct expansion *expansion_new(const struct expansion_names *names)
{
    struct expansion *x = mem_alloc(1, sizeof(*x));
    const struct buf *secrets = names->secrets;
    for (size_t i = 0; i < names->variables_n; i++)
        add_assignment(x, str_or_empty(names->variables[i]), SOURCE_VARIABLE);
    for (size_t at = 0; secrets && at < secrets->len; at += strlen(secrets->data + at) + 1)
        add_assignment(x, secrets->data + at, SOURCE_SECRET);
    for (size_t i = 0; i < names->facts_n; i++) {
        const char *name = str_or_empty(names->facts[i].key);
        LIST_ADD(x->entries) = (struct entry){.name = name,
                                              .name_len = strlen(name),
                                              .source = SOURCE_FACT,
                                              .value = str_or_empty(names->facts[i].value)};
    }
    x->sorted = mem_alloc(x->entries_n + 1, sizeof(struct entry *));
    for (size_t i = 0; i < x->entries_n; i++)
        x->sorted[i] = &x->entries[i];
    qsort(x->sorted, x->entries_n, sizeof(struct entry *), compare_entries);
    return x;
}

void expansion_free(struct expansion *x)
{
    if (!x)
        return;
    for (size_t i = 0; i < x->entries_n; i++) {
        struct buf *result = &x->entries[i].result;
        if (result->data)
            explicit_bzero(result->data, result->len);
        buf_release(result);
    }
    free(x->entries);
    free(x->sorted);
    free(x);
}

static struct entry *find(const struct expansion *x, const char *name, size_t len)
{
    size_t low = 0, high = x->entries_n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (compare_name(x->sorted[middle], name, len) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < x->entries_n && compare_name(x->sorted[low], name, len) == 0; low++)
        if (!x->sorted[low]->is_open)
            return x->sorted[low];
    return NULL;
}

static int append(struct expansion *x, struct buf *out, const char *text, size_t len,
                  struct err *err)
{
    x->total_bytes += len;
    if (out->len + len >= EXPANSION_TEXT_MAX)
        return err_set(err, ERR_TOOBIG,
                       "a value is too long after expanding $(NAME) (limit %d KiB)",
                       EXPANSION_TEXT_MAX >> 10);
    if (x->total_bytes > EXPANSION_TOTAL_MAX)
        return err_set(err, ERR_TOOBIG,
                       "the values are too long in total after expanding $(NAME) (limit %d MiB)",
                       EXPANSION_TOTAL_MAX >> 20);
    buf_append(out, text, len);
    return 0;
}

/* The recursion ends at EXPANSION_DEPTH_MAX. */
static int resolve(struct expansion *x, struct entry *e, struct err *err)
{
    if (e->source != SOURCE_VARIABLE || e->is_done)
        return 0;
    if (x->depth == EXPANSION_DEPTH_MAX)
        return err_set(err, ERR_TOOBIG, "$(NAME) references are nested too deeply (limit %d)",
                       EXPANSION_DEPTH_MAX);
    x->depth++;
    e->is_open = true;
    const int rv = expansion_text(x, e->value, &e->result, &e->has_secret, err);
    e->is_open = false;
    e->is_done = true;
    x->depth--;
    return rv;
}

/* Append what the reference from @start to its parenthesis at @end stands for. */
static int append_reference(struct expansion *x, const char *start, const char *end,
                            struct buf *out, bool *secret, struct err *err)
{
    struct entry *e = find(x, start + 2, (size_t)(end - start - 2));
    if (!e)
        return append(x, out, start, (size_t)(end + 1 - start), err);
    const int rv = resolve(x, e, err);
    if (rv < 0)
        return rv;
    const char *value = e->is_done ? str_or_empty(e->result.data) : e->value;
    *secret |= e->has_secret;
    return append(x, out, value, strlen(value), err);
}

int expansion_text(struct expansion *x, const char *text, struct buf *out, bool *ret_secret,
                   struct err *err)
{
    const char *last_close = strrchr(text, ')');
    bool secret = false;
    int rv = 0;
    while (rv == 0 && *text) {
        if (text[0] == '$' && text[1] == '(' && last_close && text < last_close) {
            const char *end = strchr(text, ')');
            rv = append_reference(x, text, end, out, &secret, err);
            text = end + 1;
        } else if (text[0] == '$') {
            rv = append(x, out, "$", 1, err);
            text += text[1] == '$' ? 2 : 1;
        } else {
            const size_t len = strcspn(text, "$");
            rv = append(x, out, text, len, err);
            text += len;
        }
    }
    if (rv == 0)
        *ret_secret = secret;
    return rv;
}

int expansion_variable(struct expansion *x, size_t i, struct buf *out, struct err *err)
{
    check(i < x->entries_n && x->entries[i].source == SOURCE_VARIABLE);
    struct entry *e = &x->entries[i];
    if (resolve(x, e, err) < 0)
        return err_wrap(err, "variable %.*s", (int)(e->name_len < 64 ? e->name_len : 64), e->name);
    buf_append(out, e->name, e->name_len);
    buf_putc(out, '=');
    buf_puts(out, str_or_empty(e->result.data));
    return 0;
}
