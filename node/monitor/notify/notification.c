/* SPDX-License-Identifier: Apache-2.0 */
#include "node/monitor/notify/notification.h"

#include "base/base.h"
#include "base/digest.h"
#include "node/monitor/status/diagnose.h"

#include <ctype.h>

enum {
    TEXT_MAX = 1600, /* Discord takes 2,000 characters, with the title */
    URL_MAX = 4096,
    ID_BYTES = 16,
};

static const char *subject_of(const struct alert *a)
{
    return *str_or_empty(a->about) ? a->about : "the cluster";
}

static char *make_title(const struct notice *n)
{
    size_t count = n->problems_n ? n->problems_n : n->resolved_n;
    struct buf title = BUF_INIT;
    if (count == 0)
        return str_copy("Wherry: a test");
    const struct alert *list = n->problems_n ? n->problems : n->resolved;
    /* A node that is down says more than what follows from it for the cluster. */
    const struct alert *a =
        &list[count > 1 && !*str_or_empty(list->about) && str_equal(list[0].level, list[1].level)];
    buf_printf(&title, "Wherry: %s%s%.130s%s", n->problems_n ? "" : "resolved for ",
               str_equal(a->kind, "notifier") ? "notifier " : "", subject_of(a),
               !n->problems_n                        ? ""
               : str_equal(a->level, FINDING_BROKEN) ? " is broken"
                                                     : " needs attention");
    if (count > 1)
        buf_printf(&title, " (and %zu more)", count - 1);
    for (char *c = title.data; *c; c++) /* it goes into headers */
        if (!isprint((unsigned char)*c))
            *c = '?';
    return buf_take(&title);
}

static char *make_text(const struct notice *n)
{
    struct buf text = BUF_INIT;
    size_t count = n->problems_n + n->resolved_n, left_out = 0;
    for (size_t i = 0; i < count; i++) {
        bool over = i >= n->problems_n;
        const struct alert *a = over ? &n->resolved[i - n->problems_n] : &n->problems[i];
        cleanup_buf struct buf part = BUF_INIT;
        buf_printf(&part, over ? "Resolved: %s (was: %s)" : "%s: %s", subject_of(a),
                   str_or_empty(a->text));
        for (char *c = part.data; *c; c++)
            if (iscntrl((unsigned char)*c))
                *c = ' ';
        if (!over && *str_or_empty(a->advice))
            buf_printf(&part, "\nWhat to do: %s", a->advice);
        if (text.len + part.len > TEXT_MAX)
            left_out++;
        else
            buf_printf(&text, "%s\n\n", part.data);
    }
    if (count == 0)
        buf_puts(&text, "Notifications about problems will be sent here.\n\n");
    if (left_out > 0)
        buf_printf(&text, "And %zu more: see 'wherry status'.\n\n", left_out);
    buf_printf(&text, "Sent by %s of cluster %.8s.", n->member, n->cluster);
    return buf_take(&text);
}

void notification_write(struct notice *n, const char *cluster, const char *member, int64_t now_ms)
{
    unsigned char id[ID_BYTES];
    random_bytes(id, sizeof(id));
    n->id = mem_alloc(2 * sizeof(id) + 1, 1);
    hex_encode(id, sizeof(id), n->id);
    n->cluster = str_copy(cluster);
    n->member = str_copy(member);
    n->at_ms = now_ms;
    n->level = str_copy(n->problems_n ? n->problems[0].level : "well");
    n->title = make_title(n);
    n->text = make_text(n);
}

/* --- addresses ----------------------------------------------------------------------------- */

static bool is_one_word(const char *text)
{
    for (const char *c = str_or_empty(text); *c; c++)
        if (!isgraph((unsigned char)*c))
            return false;
    return true;
}

static int check_mailbox(const char *mailbox, struct err *err)
{
    if (is_one_word(mailbox) && strchr(mailbox, '@') && !strpbrk(mailbox, "<>,;\""))
        return 0;
    return err_set(
        err, ERR_INVALID,
        "invalid email address '%.80s': expected a single address, such as ops@example.com",
        mailbox);
}

static int check_mail(const struct notify_address *a, struct err *err)
{
    if (a->to_n == 0)
        return err_set(err, ERR_INVALID, "mail requires a recipient: use --to ADDRESS");
    if (*str_or_empty(a->secret) && !*str_or_empty(a->username))
        return err_set(err, ERR_INVALID, "a password requires a user name: use -u USER");
    for (size_t i = 0; i < a->to_n; i++)
        if (check_mailbox(str_or_empty(a->to[i]), err) < 0)
            return err->code;
    return *str_or_empty(a->from) ? check_mailbox(a->from, err) : 0;
}

static int check_web(enum notifier_kind kind, const struct notify_address *a, const char *path,
                     struct err *err)
{
    bool has_room = kind == NOTIFIER_MATRIX || kind == NOTIFIER_TELEGRAM;
    const char *room = a->to_n == 1 ? str_or_empty(a->to[0]) : "";
    if (kind == NOTIFIER_MATRIX && (*room != '!' || !*str_or_empty(a->secret)))
        return err_set(err, ERR_INVALID,
                       "matrix requires a room ID (--to '!abc:example.com') and an access token "
                       "(--secret-stdin)");
    if (kind == NOTIFIER_TELEGRAM && (!*room || !strstr(path, "/bot")))
        return err_set(
            err, ERR_INVALID,
            "telegram requires https://api.telegram.org/botTOKEN and a chat ID (--to ID)");
    if (kind == NOTIFIER_NTFY && strlen(path) < 2)
        return err_set(err, ERR_INVALID, "ntfy requires a topic: https://HOST/TOPIC");
    if (*str_or_empty(a->from) || (!has_room && a->to_n > 0))
        return err_set(err, ERR_INVALID,
                       "--from applies only to mail, and --to only to mail, matrix and telegram; "
                       "this notifier is %s",
                       notifier_kind_names[kind]);
    if (!*str_or_empty(a->username) && !is_one_word(a->secret))
        return err_set(err, ERR_INVALID, "the token contains a space or a control character");
    return 0;
}

int notification_check_address(enum notifier_kind kind, const struct notify_address *a,
                               char **ret_host, struct err *err)
{
    const char *url = str_or_empty(a->url), *scheme = kind == NOTIFIER_MAIL ? "smtp" : "http";
    const char *end = url + strlen(url);
    const char *rest = str_starts(url, scheme) ? url + strlen(scheme) : end;
    rest += *rest == 's';
    const char *host = str_starts(rest, "://") ? rest + strlen("://") : end;
    const char *path = host + strcspn(host, "/?#");
    const char *at = memrchr(host, '@', (size_t)(path - host));
    host = at ? at + 1 : host;
    if (host == path || strlen(url) > URL_MAX || !is_one_word(url))
        return err_set(err, ERR_INVALID,
                       "the URL must start with %ss://HOST or %s://HOST and contain no spaces (see "
                       "'wherry help cluster notify add' for examples)",
                       scheme, scheme);
    if (*str_or_empty(a->ca) && !strstr(a->ca, "-----BEGIN CERTIFICATE-----"))
        return err_set(err, ERR_INVALID, "the file given with --ca contains no PEM certificate");
    cleanup_buf struct buf all = BUF_INIT;
    record_encode(&notify_address_type, a, &all);
    if (all.len > NOTIFIER_ADDRESS_MAX)
        return err_set(err, ERR_TOOBIG,
                       "the URL, secret and CA together are too long (limit %d bytes)",
                       NOTIFIER_ADDRESS_MAX);
    int rv = kind == NOTIFIER_MAIL ? check_mail(a, err) : check_web(kind, a, path, err);
    if (rv == 0)
        *ret_host = str_printf("%.*s", (int)(path - host), host);
    return rv;
}
