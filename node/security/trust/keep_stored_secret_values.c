/* SPDX-License-Identifier: Apache-2.0 */
#include "node/security/trust/keep_stored_secret_values.h"

#include "base/base.h"
#include "base/text/detect_random_words.h"
#include "base/text/helm_generated_secrets.h"
#include "node/common/daemon.h"
#include "node/security/trust/contents.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"

#include <ctype.h>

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

static int open_stored(struct daemon *d, const char *stack, const char *base, struct kept_secret *s,
                       struct err *err)
{
    cleanup_of(content) struct content old = {0};
    const struct seal_key *key;
    struct err why;
    /* Somebody else's name is refused when the version is added. */
    if (content_newest(d->store, CONTENT_SECRET, str_or_empty(base), &old, &why) < 0 ||
        !*str_or_empty(stack) || !str_equal(old.stack, stack))
        return 0;
    if (keys_current(d->trust->keys, &key, err) < 0)
        return err_wrap(err, "cannot read secret %.100s on this node", base);
    if (content_open(key, &old, &s->stored, &why) == 0 || s->rule != KEPT_STAYS || !old.generate)
        return 0;
    /* Not ERR_UNAVAILABLE, because trying again or on another node does not help. */
    return err_set(err, ERR_FAILED, "%s", why.msg);
}

/* Put the results into @contents, and name those that changed. */
static void take_results(struct content **contents, const struct kept_secret *secrets, size_t n,
                         struct deploy_reply *reply)
{
    cleanup_buf struct buf names = BUF_INIT;
    size_t changed = 0;
    for (size_t i = 0; i < n; i++) {
        const struct buf *given = &secrets[i].given, *result = &secrets[i].result;
        if (given->len == result->len && memcmp(given->data, result->data, given->len) == 0)
            continue;
        explicit_bzero(contents[i]->data.data, contents[i]->data.len);
        bytes_set(&contents[i]->data, result->data, result->len);
        if (++changed <= NAMES_SHOWN_MAX)
            buf_printf(&names, "%s%.120s", changed > 1 ? ", " : "",
                       str_or_empty(contents[i]->base));
    }
    if (changed > NAMES_SHOWN_MAX)
        buf_printf(&names, " and %zu more", changed - NAMES_SHOWN_MAX);
    if (changed > 0)
        LIST_ADD(reply->warnings) =
            str_printf("keeping the stored %s of %s, because data may depend on %s; to use a new "
                       "value instead, add --replace-secret NAME",
                       changed > 1 ? "values" : "value", names.data, changed > 1 ? "them" : "it");
}

int kept_secrets_apply(struct daemon *d, struct deploy_request *request, struct deploy_reply *reply,
                       struct err *err)
{
    if (request->kept_secrets_n == 0)
        return 0;
    if (request->contents_n > CONTENTS_MAX || request->kept_secrets_n > CONTENTS_MAX)
        return err_set(err, ERR_TOOBIG, "too many configs and secrets (limit %d)", CONTENTS_MAX);
    cleanup_free struct content **contents =
        mem_alloc(request->contents_n, sizeof(struct content *));
    cleanup_free struct kept_secret *secrets = mem_alloc(request->contents_n, sizeof(*secrets));
    size_t n = 0, opened = 0;
    int rv = 0;
    for (size_t i = 0; i < request->contents_n && rv == 0; i++) {
        struct content *given = &request->contents[i];
        if (given->kind != CONTENT_SECRET || given->data.len == 0)
            continue;
        struct kept_secret *s = &secrets[n];
        contents[n++] = given;
        const char *dot = strchr(str_or_empty(given->base), '.');
        s->key = dot && !request->kept_by_user ? dot + 1 : NULL;
        buf_append(&s->given, given->data.data, given->data.len);
        s->rule = rule_of(request, given, s);
        rv = open_stored(d, request->name, given->base, s, err);
        opened += s->stored.len;
        if (rv == 0 && opened > CONTENTS_BYTES_MAX) /* only if it names one again and again */
            rv = err_set(err, ERR_TOOBIG,
                         "the secrets are too large in total to keep their current values");
    }
    if (rv == 0)
        rv = kept_secrets_merge(secrets, n, err);
    if (rv == 0)
        take_results(contents, secrets, n, reply);
    for (size_t i = 0; i < n; i++) {
        seal_wipe(&secrets[i].given);
        seal_wipe(&secrets[i].stored);
        seal_wipe(&secrets[i].result);
    }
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

static void substitute(const struct replacement *replacement, struct buf *text)
{
    struct buf out = BUF_INIT;
    size_t done = 0;
    for (const char *at;
         out.len <= CONTENT_BYTES_MAX && (at = find(whole(text), done, replacement->given));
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

static void fill_result(const struct merge *m, struct kept_secret *s)
{
    const bool stays = judge(m, s) == DRAWN_WHOLE;
    const struct secret_text start = whole(stays ? &s->stored : &s->given);
    buf_append(&s->result, start.data, start.len);
    for (size_t i = 0; i < m->replacements_n && !stays; i++)
        if (applies(&m->replacements[i], s) && s->result.len <= CONTENT_BYTES_MAX)
            substitute(&m->replacements[i], &s->result);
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
        if (secrets[i].result.len > CONTENT_BYTES_MAX)
            return err_set(err, ERR_TOOBIG,
                           "a secret is too large once its stored passwords are put back into it "
                           "(limit %d bytes)",
                           CONTENT_BYTES_MAX);
    }
    return 0;
}
