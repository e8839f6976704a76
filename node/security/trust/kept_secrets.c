/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/kept_secrets.h"

#include "base/base.h"
#include "base/text/drawn_secret.h"
#include "base/text/random_word.h"
#include "node/common/daemon.h"
#include "node/security/trust/contents.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"

#include <ctype.h>
#include <sys/param.h>

enum {
    NAMES_SHOWN_MAX = 12,
};

static enum kept_rule rule_of(const struct deploy_request *r, const struct content *given,
                              const struct kept_secret *s)
{
    /* Release 0.10.0 marks settings too. */
    if (given->generate == 0 ||
        (s->key &&
         !drawn_secret_is_possible(s->key, drawn_secret_trim(s->given.data, s->given.len))))
        return KEPT_FOLLOWS;
    for (size_t i = 0; i < r->kept_secrets_n; i++)
        if (str_equal(r->kept_secrets[i], given->base))
            return KEPT_STAYS;
    return KEPT_REPLACED;
}

static int open_stored(struct daemon *d, const char *stack, const struct content *given,
                       struct kept_secret *s, struct err *err)
{
    const char *base = given->base;
    cleanup_of(content) struct content old = {0};
    const struct seal_key *key = NULL;
    struct err why;
    /* Somebody else's name is refused when the version is added. */
    if (content_newest(d->store, given->kind, str_or_empty(base), &old, &why) < 0 ||
        !*str_or_empty(stack) || !str_equal(old.stack, stack))
        return 0;
    if (given->kind == CONTENT_SECRET && keys_current(d->trust->keys, &key, err) < 0)
        return err_wrap(err, "cannot read secret %.100s on this node", base);
    if (content_open(key, &old, &s->stored, &why) == 0 || s->rule != KEPT_STAYS || !old.generate)
        return 0;
    /* Not ERR_UNAVAILABLE, because trying again or on another node does not help. */
    return err_set(err, ERR_FAILED, "%s", why.msg);
}

/* --- variables and arguments ------------------------------------------------------------------ */

/* The strings of a spec in which a chart may put a password. */
struct words {
    char ***items;
    size_t items_n;
};

static void add_words(struct words *words, char **list, size_t n)
{
    for (size_t i = 0; i < n; i++)
        LIST_ADD(words->items) = &list[i];
}

/* The node expands some of them if the spec says so. @expandable selects those or the others. */
static struct words words_of(const struct spec *spec, bool expandable)
{
    const struct health_spec *const checks[] = {&spec->health, &spec->liveness, &spec->startup};
    struct words words = {0};
    if (expandable) {
        add_words(&words, spec->environment, spec->environment_n);
        add_words(&words, spec->entrypoint, spec->entrypoint_n);
        add_words(&words, spec->command, spec->command_n);
        for (size_t i = 0; i < spec->pre_start_n; i++) {
            const struct pre_start *step = &spec->pre_start[i];
            add_words(&words, step->environment, step->environment_n);
            add_words(&words, step->entrypoint, step->entrypoint_n);
            add_words(&words, step->command, step->command_n);
        }
        return words;
    }
    for (size_t i = 0; i < ARRAY_SIZE(checks); i++)
        add_words(&words, checks[i]->test, checks[i]->test_n);
    for (size_t i = 0; i < spec->post_start_n; i++)
        add_words(&words, spec->post_start[i].command, spec->post_start[i].command_n);
    for (size_t i = 0; i < spec->pre_stop_n; i++)
        add_words(&words, spec->pre_stop[i].command, spec->pre_stop[i].command_n);
    return words;
}

/* Append them to @out, each with its final 0 byte. */
static void join_words(const struct spec *spec, bool expandable, struct buf *out)
{
    const struct words words = words_of(spec, expandable);
    for (size_t i = 0; i < words.items_n; i++)
        buf_append(out, str_or_empty(*words.items[i]), strlen(str_or_empty(*words.items[i])) + 1);
    free(words.items);
}

/* The reverse. False, with nothing changed, if @text has gained a 0 byte. */
static bool split_words(const struct buf *text, bool expandable, struct spec *spec)
{
    const struct words words = words_of(spec, expandable);
    size_t n = 0;
    for (size_t i = 0; i < text->len; i++)
        n += text->data[i] == '\0';
    const char *at = text->data;
    for (size_t i = 0; i < n && n == words.items_n; i++, at += strlen(at) + 1) {
        free(*words.items[i]);
        *words.items[i] = str_copy(at);
    }
    free(words.items);
    return n == words.items_n;
}

/* --- a deploy --------------------------------------------------------------------------------- */

/* Where a text of the merge comes from: a config or secret, or else the words of a service. */
struct origin {
    struct content *content;
    struct deploy_spec *service;
    bool expandable;
};

struct texts {
    struct kept_secret *items;
    struct origin *origins;
    size_t n;
    size_t stored_bytes;
};

static struct kept_secret *add_text(struct texts *texts, struct origin origin)
{
    texts->origins[texts->n] = origin;
    return &texts->items[texts->n++];
}

static int add_content(struct daemon *d, const struct deploy_request *request,
                       struct content *given, struct texts *texts, struct err *err)
{
    struct kept_secret *s = add_text(texts, (struct origin){.content = given});
    const char *dot = strchr(str_or_empty(given->base), '.');
    s->key = dot && !request->kept_by_user ? dot + 1 : NULL;
    buf_append(&s->given, given->data.data, given->data.len);
    s->rule = given->kind == CONTENT_SECRET ? rule_of(request, given, s) : KEPT_FOLLOWS;
    if (open_stored(d, request->name, given, s, err) < 0)
        return err->code;
    texts->stored_bytes += s->stored.len;
    if (texts->stored_bytes > CONTENTS_BYTES_MAX) /* only if it names one again and again */
        return err_set(err, ERR_TOOBIG,
                       "the secrets are too large in total to keep their current values");
    return 0;
}

static void add_service(struct store *store, const char *stack, struct deploy_spec *given,
                        struct texts *texts)
{
    cleanup_of(service) struct service old = {0};
    store_find_service(store, str_or_empty(stack), str_or_empty(given->name), &old);
    for (int expandable = 0; expandable <= 1; expandable++) {
        struct kept_secret *s =
            add_text(texts, (struct origin){.service = given, .expandable = expandable});
        s->expands = expandable && given->spec.expand;
        join_words(&given->spec, expandable, &s->given);
        join_words(&old.spec, expandable, &s->stored);
    }
}

/* The names of some things, for a warning. */
struct name_list {
    struct buf text;
    size_t n;
};

static void add_name(struct name_list *list, const char *kind, const char *name)
{
    if (++list->n <= NAMES_SHOWN_MAX)
        buf_printf(&list->text, "%s%s%.120s", list->n > 1 ? ", " : "", kind, str_or_empty(name));
}

static const char *finish_names(struct name_list *list)
{
    if (list->n > NAMES_SHOWN_MAX)
        buf_printf(&list->text, " and %zu more", list->n - NAMES_SHOWN_MAX);
    return list->text.data;
}

/* Put the results where their texts came from, and name those that changed. */
static int take_results(const struct texts *texts, struct deploy_reply *reply, struct err *err)
{
    struct name_list secrets = {0}, plain = {0};
    const struct deploy_spec *named = NULL;
    int rv = 0;
    for (size_t i = 0; i < texts->n && rv == 0; i++) {
        const struct buf *given = &texts->items[i].given, *result = &texts->items[i].result;
        const struct origin *from = &texts->origins[i];
        if (given->len == result->len &&
            (given->len == 0 || memcmp(given->data, result->data, given->len) == 0))
            continue;
        if (from->content) {
            const bool is_secret = from->content->kind == CONTENT_SECRET;
            explicit_bzero(from->content->data.data, from->content->data.len);
            bytes_set(&from->content->data, result->data, result->len);
            add_name(is_secret ? &secrets : &plain, is_secret ? "" : "config ",
                     from->content->base);
        } else if (!split_words(result, from->expandable, &from->service->spec)) {
            rv = err_set(err, ERR_INVALID,
                         "service %.64s has a secret's value in a variable or an argument, but the "
                         "stored value is binary; add --replace-secret NAME",
                         str_or_empty(from->service->name));
        } else if (named != from->service) {
            named = from->service;
            add_name(&plain, "service ", named->name);
        }
    }
    if (secrets.n > 0)
        LIST_ADD(reply->warnings) =
            str_printf("keeping the stored %s of %s, because data may depend on %s; to use a new "
                       "value instead, add --replace-secret NAME",
                       secrets.n > 1 ? "values" : "value", finish_names(&secrets),
                       secrets.n > 1 ? "them" : "it");
    if (plain.n > 0)
        LIST_ADD(reply->warnings) = str_printf(
            "a stored value of a secret also replaces the new one in %s, where it is not "
            "encrypted",
            finish_names(&plain));
    buf_release(&secrets.text);
    buf_release(&plain.text);
    return rv;
}

int kept_secrets_apply(struct daemon *d, bool may_deploy, struct deploy_request *request,
                       struct deploy_reply *reply, struct err *err)
{
    if (request->kept_secrets_n == 0)
        return 0;
    if (request->contents_n > CONTENTS_MAX || request->kept_secrets_n > CONTENTS_MAX)
        return err_set(err, ERR_TOOBIG, "too many configs and secrets (limit %d)", CONTENTS_MAX);
    const size_t most = request->contents_n + 2 * request->services_n;
    struct texts texts = {.items = mem_alloc(most, sizeof(*texts.items)),
                          .origins = mem_alloc(most, sizeof(*texts.origins))};
    int rv = 0;
    for (size_t i = 0; i < request->contents_n && rv == 0; i++) {
        struct content *given = &request->contents[i];
        if (given->data.len > 0 && (may_deploy || given->kind == CONTENT_SECRET))
            rv = add_content(d, request, given, &texts, err);
    }
    for (size_t i = 0; i < request->services_n && may_deploy && rv == 0; i++)
        add_service(d->store, request->name, &request->services[i], &texts);
    if (rv == 0)
        rv = kept_secrets_merge(texts.items, texts.n, err);
    if (rv == 0)
        rv = take_results(&texts, reply, err);
    for (size_t i = 0; i < texts.n; i++) {
        seal_wipe(&texts.items[i].given);
        seal_wipe(&texts.items[i].stored);
        seal_wipe(&texts.items[i].result);
    }
    free(texts.items);
    free(texts.origins);
    return rv;
}

/* --- which values give way to stored ones ----------------------------------------------------- */

enum {
    CONTEXT_MAX = 32, /* bytes before a word that say what it is, such as "secret_key: " */
    WORDS_MAX = 1024, /* looked up in one deploy, since each takes a pass over a text */
};

/* A value that the deploy brings, and the stored one that takes its place. */
struct replacement {
    struct secret_text given, stored;
    bool is_unique; /* the given value cannot be in a text by chance */
};

struct merge {
    struct kept_secret *secrets;
    size_t n;
    struct replacement replacements[KEPT_VALUES_MAX + 1];
    size_t replacements_n;
    size_t words_n;
};

static struct secret_text whole(const struct buf *b)
{
    return (struct secret_text){str_or_empty(b->data), b->len};
}

/* A value is used without the line ending that its file has. */
static struct secret_text trimmed(const struct buf *b)
{
    return drawn_secret_trim(str_or_empty(b->data), b->len);
}

static bool equals(struct secret_text a, struct secret_text b)
{
    return a.len == b.len && memcmp(a.data, b.data, a.len) == 0;
}

/* The first @value in @text from offset @from on that is no part of a longer word, or NULL. */
static const char *find(struct secret_text text, size_t from, struct secret_text value)
{
    const char *end = text.data + text.len;
    for (const char *at = text.data + from;
         value.len > 0 && (at = memmem(at, (size_t)(end - at), value.data, value.len));
         at += value.len)
        if ((at == text.data || !isalnum((unsigned char)at[-1])) &&
            (at + value.len == end || !isalnum((unsigned char)at[value.len])))
            return at;
    return NULL;
}

static bool is_wanted(const struct merge *m, struct secret_text value)
{
    for (size_t i = 0; i < m->n; i++)
        if (m->secrets[i].rule == KEPT_REPLACED && equals(trimmed(&m->secrets[i].given), value))
            return true;
    return false;
}

/* A connection string, say, must follow a password that is replaced. */
static bool embeds_wanted(const struct merge *m, const struct kept_secret *s)
{
    for (size_t i = 0; i < m->n; i++)
        if (m->secrets[i].rule == KEPT_REPLACED &&
            !equals(whole(&m->secrets[i].given), whole(&m->secrets[i].stored)) &&
            find(whole(&s->given), 0, trimmed(&m->secrets[i].given)) &&
            find(whole(&s->stored), 0, trimmed(&m->secrets[i].stored)))
            return true;
    return is_wanted(m, trimmed(&s->given));
}

static bool differs(const struct kept_secret *s)
{
    return s->rule == KEPT_STAYS && s->stored.len > 0 &&
           !equals(whole(&s->given), whole(&s->stored));
}

static enum drawn_verdict judge(const struct merge *m, const struct kept_secret *s)
{
    const struct secret_text given = trimmed(&s->given), stored = trimmed(&s->stored);
    if (s->rule != KEPT_STAYS || s->stored.len == 0)
        return DRAWN_NOT;
    enum drawn_verdict verdict = drawn_secret_is_document(given) ? DRAWN_WORDS : DRAWN_WHOLE;
    if (s->key && !equals(given, stored))
        verdict = drawn_secret_judge(s->key, given, stored);
    return verdict == DRAWN_WHOLE && differs(s) && embeds_wanted(m, s) ? DRAWN_WORDS : verdict;
}

static bool has_replacement(const struct merge *m, struct secret_text given,
                            struct secret_text stored)
{
    for (size_t i = 0; i < m->replacements_n; i++)
        if (equals(m->replacements[i].given, given) || equals(m->replacements[i].stored, stored))
            return true;
    return false;
}

static void add_replacement(struct merge *m, struct secret_text given, struct secret_text stored,
                            bool is_unique)
{
    if (m->replacements_n <= KEPT_VALUES_MAX && !equals(given, stored) && !is_wanted(m, given))
        m->replacements[m->replacements_n++] = (struct replacement){given, stored, is_unique};
}

/* A Compose file may keep any value, but only a drawn one is replaced in other secrets. */
static void replace_whole(struct merge *m, const struct kept_secret *s)
{
    const struct secret_text given = trimmed(&s->given), stored = trimmed(&s->stored);
    if (s->key || drawn_secret_judge("password", given, stored) != DRAWN_NOT)
        add_replacement(m, given, stored,
                        given.len >= RANDOM_WORD_MIN &&
                            random_word_bits(given.data, given.len) > 0);
}

/* Look in the stored text for the word that stood where @word does now, after @context. */
static void match_word(struct merge *m, const struct kept_secret *s, struct secret_text context,
                       struct secret_text word)
{
    const struct secret_text given = whole(&s->given), stored = whole(&s->stored);
    size_t at = 0;
    for (size_t len; (len = random_word_next(stored.data, stored.len, &at)); at += len) {
        const struct secret_text old = {stored.data + at, len};
        if (at < context.len ||
            !equals((struct secret_text){old.data - context.len, context.len}, context) ||
            has_replacement(m, word, old) ||
            !random_word_is_redrawn(word.data, word.len, old.data, old.len))
            continue;
        if (!find(given, 0, old)) {
            add_replacement(m, word, old, true);
            return;
        }
        if (++m->words_n > WORDS_MAX)
            return;
    }
}

/* The end of @context that names the word after it, such as "Password=" of "Host=db;Password=". */
static struct secret_text last_name(struct secret_text context)
{
    size_t start = context.len;
    while (start > 0 && !isalnum((unsigned char)context.data[start - 1]))
        start--;
    while (start > 0 && (isalnum((unsigned char)context.data[start - 1]) ||
                         strchr("_-.", context.data[start - 1])))
        start--;
    return (struct secret_text){context.data + start, context.len - start};
}

/* @by_name is for a second pass, which finds the words whose line has changed before their name. */
static void match_words(struct merge *m, const struct kept_secret *s, bool by_name)
{
    const struct secret_text given = whole(&s->given), stored = whole(&s->stored);
    size_t at = 0, after_last = 0;
    for (size_t len;
         m->words_n <= WORDS_MAX && (len = random_word_next(given.data, given.len, &at));
         at += len) {
        const struct secret_text word = {given.data + at, len};
        size_t start = at;
        m->words_n += !by_name;
        if (find(stored, 0, word))
            continue;
        while (start > after_last && at - start < CONTEXT_MAX && given.data[start - 1] != '\n')
            start--;
        const struct secret_text context = {given.data + start, at - start};
        match_word(m, s, by_name ? last_name(context) : context, word);
        after_last = at + len;
    }
}

/* A password such as "database" may be an ordinary word of a text. It is the password if it has
 * taken the stored one's place. */
static bool applies(const struct replacement *replacement, const struct kept_secret *s)
{
    const struct secret_text stored = whole(&s->stored);
    return replacement->is_unique ||
           (find(stored, 0, replacement->stored) && !find(stored, 0, replacement->given));
}

/* The words of a service may be longer than a secret from the start. */
static size_t limit_of(const struct kept_secret *s)
{
    return MAX(s->given.len, (size_t)CONTENT_BYTES_MAX);
}

static void substitute(const struct replacement *replacement, size_t limit, struct buf *text)
{
    struct buf out = BUF_INIT;
    size_t done = 0;
    for (const char *at; out.len <= limit && (at = find(whole(text), done, replacement->given));
         done = (size_t)(at - text->data) + replacement->given.len) {
        buf_append(&out, text->data + done, (size_t)(at - text->data) - done);
        buf_append(&out, replacement->stored.data, replacement->stored.len);
    }
    if (done == 0)
        return;
    buf_append(&out, text->data + done, text->len - done);
    explicit_bzero(text->data, text->len);
    buf_release(text);
    *text = out;
}

/* @value as it is written in the text @s. The result points into @out. */
static struct secret_text as_written(const struct kept_secret *s, struct secret_text value,
                                     struct buf *out)
{
    if (!s->expands)
        return value;
    for (size_t i = 0; i < value.len; i++)
        buf_append(out, value.data[i] == '$' ? "$$" : &value.data[i], value.data[i] == '$' ? 2 : 1);
    return whole(out);
}

static void fill_result(const struct merge *m, struct kept_secret *s)
{
    const bool stays = judge(m, s) == DRAWN_WHOLE;
    const struct secret_text start = whole(stays ? &s->stored : &s->given);
    buf_append(&s->result, start.data, start.len);
    for (size_t i = 0; i < m->replacements_n && !stays && s->given.len > 0; i++) {
        cleanup_secret struct buf given = BUF_INIT, stored = BUF_INIT;
        const struct replacement written = {as_written(s, m->replacements[i].given, &given),
                                            as_written(s, m->replacements[i].stored, &stored),
                                            m->replacements[i].is_unique};
        if (applies(&written, s) && s->result.len <= limit_of(s))
            substitute(&written, limit_of(s), &s->result);
    }
}

int kept_secrets_merge(struct kept_secret *secrets, size_t n, struct err *err)
{
    struct merge m = {.secrets = secrets, .n = n};
    for (size_t i = 0; i < n && m.replacements_n <= KEPT_VALUES_MAX; i++)
        if (differs(&secrets[i]) && judge(&m, &secrets[i]) == DRAWN_WHOLE)
            replace_whole(&m, &secrets[i]);
    for (size_t i = 0; i < n && m.replacements_n <= KEPT_VALUES_MAX; i++)
        if (differs(&secrets[i]) && judge(&m, &secrets[i]) == DRAWN_WORDS) {
            match_words(&m, &secrets[i], false);
            match_words(&m, &secrets[i], true);
        }
    if (m.replacements_n > KEPT_VALUES_MAX || m.words_n > WORDS_MAX)
        return err_set(
            err, ERR_TOOBIG,
            "cannot keep the stored values of the changed secrets: too many differ (limits: %d "
            "values, %d random words); use --replace-secret for the largest secrets",
            KEPT_VALUES_MAX, WORDS_MAX);
    for (size_t i = 0; i < n; i++) {
        fill_result(&m, &secrets[i]);
        if (secrets[i].result.len > limit_of(&secrets[i]))
            return err_set(err, ERR_TOOBIG,
                           "a secret is too large once its stored passwords are put back into it "
                           "(limit %d bytes)",
                           CONTENT_BYTES_MAX);
    }
    return 0;
}
