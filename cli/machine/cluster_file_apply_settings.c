/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the cluster-wide parts of cluster.yaml: settings, registries and notifiers. */
#include "cli/machine/apply_steps.h"

#include "base/base.h"
#include "base/digest.h"
#include "cli/cluster/notify.h"
#include "cli/common/log_history.h"
#include "cli/common/swap_options.h"
#include "cli/compose/compose_reader.h"
#include "store/network/encryption.h"

#include <openssl/evp.h>

enum {
    HASH_ROUNDS = 100000,
};

/* A cluster that is not there yet has nothing. */
static int read_all(struct applying *p, const char *verb, void *ret, struct err *err)
{
    return p->access->cluster ? cli_call(p->access->cli, verb, &(struct empty){0}, ret, err) : 0;
}

static int change(struct applying *p, const char *verb, const void *request, struct err *err)
{
    return cli_call(p->access->cli, verb, request, &(struct empty){0}, err);
}

static bool differ(const char *a, const char *b)
{
    return strcmp(str_or_empty(a), str_or_empty(b)) != 0;
}

static void mention(struct buf *list, bool changed, const char *what)
{
    if (changed)
        buf_printf(list, "%s%s", list->len ? ", " : "", what);
}

static char *variable(const char *name)
{
    return name && *str_or_empty(getenv(name)) ? getenv(name) : NULL;
}

/* Has @object another secret than this user applied last? */
static bool is_new_secret(const struct cluster_access *a, const char *object, const char *secret,
                          size_t len, char ret_hash[DIGEST_HEX + 1])
{
    cleanup_free char *salt = str_printf("%s %s", str_or_empty(a->cluster), object);
    unsigned char hash[DIGEST_BYTES];
    check(PKCS5_PBKDF2_HMAC(secret, (int)len, (unsigned char *)salt, (int)strlen(salt), HASH_ROUNDS,
                            EVP_sha256(), sizeof(hash), hash));
    hex_encode(hash, sizeof(hash), ret_hash);
    return differ(pair_get(a->notebook.applied, a->notebook.applied_n, object), ret_hash);
}

/* --- settings --------------------------------------------------------------------------------- */

static bool setting(struct applying *p, const char *name, const char *now, const char *wanted)
{
    return wanted && differ(now, wanted) && apply_steps_print(p, "update", "setting", name, wanted);
}

static int set_sleep_reservation(struct applying *p, int64_t now, struct cluster_set_request *r,
                                 struct err *err)
{
    const char *given = p->definition->settings.sleep_reservation;
    int64_t percent = 0;
    if (given && swap_options_parse_reservation(given, &percent, err) < 0)
        return err->code;
    cleanup_free char *was = str_printf("%" PRId64 "%%", now ? now : SLEEP_RESERVATION_DEFAULT);
    cleanup_free char *wanted = given ? str_printf("%" PRId64 "%%", percent) : NULL;
    if (setting(p, "sleep_reservation", was, wanted))
        r->sleep_reservation = percent;
    return 0;
}

static int set_log_history(struct applying *p, int64_t now, struct cluster_set_request *r,
                           struct err *err)
{
    const char *given = p->definition->settings.log_history;
    int64_t bytes = 0;
    if (given && log_history_parse(given, &bytes, err) < 0)
        return err->code;
    cleanup_free char *was = log_history_text(now);
    cleanup_free char *wanted = given ? log_history_text(bytes) : NULL;
    if (setting(p, "log_history", was, wanted))
        r->log_history_bytes = bytes;
    return 0;
}

static int set_cluster(struct applying *p, struct err *err)
{
    const struct settings_spec *s = &p->definition->settings;
    cleanup_of(cluster_info) struct cluster_info now = {0};
    if (read_all(p, "cluster.inspect", &now, err) < 0)
        return err->code;
    if (now.pool && s->address_pool && differ(now.pool, s->address_pool))
        return err_set(err, ERR_CONFLICT,
                       "address_pool is %s and cannot be changed in an existing cluster", now.pool);
    cleanup_free char *kept = str_printf("%" PRId64, now.backup.keep);
    cleanup_free char *keep = s->backup.keep ? str_printf("%" PRId64, s->backup.keep) : NULL;
    struct cluster_set_request r = {
        .spread = s->spread, .rebalance = str_equal(s->rebalance, "on"), .backup = s->backup};
    r.set_spread = setting(p, "spread", now.spread, s->spread);
    r.set_rebalance =
        setting(p, "rebalance", now.rebalance || !now.cluster ? "on" : "off", s->rebalance);
    r.set_require_post = setting(p, "require_post", now.require_post || !now.cluster ? "on" : "off",
                                 s->require_post);
    r.require_post = str_equal(s->require_post, "on");
    r.set_safe_deploys =
        setting(p, "safe_deploys", now.safe_deploys ? "on" : "off", s->safe_deploys);
    r.safe_deploys = str_equal(s->safe_deploys, "on");
    r.set_usage_history =
        setting(p, "usage_history", now.no_usage_history ? "off" : "on", s->usage_history);
    r.usage_history = str_equal(s->usage_history, "on");
    if (setting(p, "docker", now.docker ? now.docker : "admin", s->docker))
        r.docker = str_equal(s->docker, "viewer") ? DOCKER_ROLE_VIEWER : DOCKER_ROLE_ADMIN;
    if (setting(p, "copies", now.copies == 2 ? "2" : "1", s->copies))
        r.copies = str_equal(s->copies, "2") ? 2 : 1;
    if (setting(p, "encryption", encryption_names[now.cluster ? now.encryption : ENCRYPTION_AUTO],
                s->encryption) &&
        encryption_parse(s->encryption, &r.encryption, err) < 0)
        return err->code;
    if (set_sleep_reservation(p, now.sleep_reservation, &r, err) < 0 ||
        set_log_history(p, now.log_history_bytes, &r, err) < 0)
        return err->code;
    bool due = r.encryption != ENCRYPTION_UNSET || r.sleep_reservation != 0 || r.copies != 0 ||
               r.log_history_bytes != 0 || r.set_spread || r.set_rebalance || r.set_require_post ||
               r.set_safe_deploys || r.set_usage_history || r.docker != DOCKER_ROLE_DEFAULT;
    due |= setting(p, "backup.schedule", now.backup.schedule, s->backup.schedule);
    due |= setting(p, "backup.zone", now.backup.zone, s->backup.zone);
    due |= setting(p, "backup.keep", kept, keep);
    due |=
        setting(p, "backup.folder",
                *str_or_empty(now.backup.folder) ? now.backup.folder : "default", s->backup.folder);
    return due && change(p, "cluster.set", &r, err) < 0 ? err_wrap(err, "settings") : 0;
}

/* --- registries ------------------------------------------------------------------------------- */

static int set_registry(struct applying *p, const struct registry_spec *s,
                        const struct registry_info *now, struct err *err)
{
    cleanup_free char *object = str_printf("registry %s", s->name);
    cleanup_buf struct buf what = BUF_INIT;
    char hash[DIGEST_HEX + 1], *password = variable(s->password_env);
    struct registry_set_request r = {.name = s->name,
                                     .set_login = differ(now->username, s->username) ||
                                                  str_equal(now->login, "due"),
                                     .set_mirrors = now->mirrors_n != s->mirrors_n,
                                     .mirrors = s->mirrors,
                                     .mirrors_n = s->mirrors_n,
                                     .set_plain_http = now->plain_http != s->plain_http,
                                     .plain_http = s->plain_http,
                                     .set_ca = differ(now->ca, s->ca),
                                     .ca = s->ca};
    for (size_t i = 0; i < now->mirrors_n && !r.set_mirrors; i++)
        r.set_mirrors = differ(now->mirrors[i], s->mirrors[i]);
    r.set_login |= password && is_new_secret(p->access, object, password, strlen(password), hash);
    if (r.set_login && s->username && !password)
        return err_set(err, ERR_INVALID, "%.100s requires a password: set %.60s", object,
                       s->password_env ? s->password_env : "password_env");
    if (r.set_login) {
        r.username = s->username;
        r.password = password;
    }
    mention(&what, r.set_login, s->username ? "login" : "no login");
    mention(&what, r.set_mirrors, "mirrors");
    mention(&what, r.set_plain_http, "plain_http");
    mention(&what, r.set_ca, "ca");
    if (what.len == 0 ||
        !apply_steps_print(p, now->name ? "update" : "add", "registry", s->name, what.data))
        return 0;
    if (change(p, "registry.set", &r, err) < 0)
        return err_wrap(err, "%.100s", object);
    return password ? cluster_access_note_applied(p->access, object, hash, err) : 0;
}

static int set_registries(struct applying *p, struct err *err)
{
    static const struct registry_info none;
    const struct definition *d = p->definition;
    const struct registry_info *found[FLEET_MAX] = {0};
    cleanup_of(registry_list_reply) struct registry_list_reply all = {0};
    int rv = read_all(p, "registry.list", &all, err);
    for (size_t i = 0; i < all.registries_n && rv == 0; i++) {
        char *name = all.registries[i].name;
        size_t k = 0;
        while (k < d->registries_n && differ(d->registries[k].name, name))
            k++;
        if (k < d->registries_n)
            found[k] = &all.registries[i];
        else if (apply_steps_surplus(p, "registry", name))
            rv = change(p, "registry.remove", &(struct name_request){name}, err);
    }
    for (size_t k = 0; k < d->registries_n && rv == 0; k++)
        rv = set_registry(p, &d->registries[k], found[k] ? found[k] : &none, err);
    return rv;
}

/* --- notifiers -------------------------------------------------------------------------------- */

/* Borrows from @s and the environment. */
static struct notify_add_request request_of(const struct notifier_spec *s,
                                            const struct notifier_info *now)
{
    struct notify_add_request r = {.name = s->name,
                                   .address = {.url = s->url ? s->url : variable(s->url_env),
                                               .username = s->username,
                                               .secret = variable(s->secret_env),
                                               .to = s->to,
                                               .to_n = s->to_n,
                                               .from = s->from,
                                               .ca = s->ca},
                                   .rules = {.stacks = s->stacks,
                                             .stacks_n = s->stacks_n,
                                             .quiet = s->quiet_hours,
                                             .time_zone = s->time_zone,
                                             .wake = s->wake},
                                   .replace = now != NULL};
    if (!s->after || !compose_duration(s->after, &r.rules.after_ms) || r.rules.after_ms == 0)
        r.rules.after_ms = NOTIFIER_AFTER_MS;
    r.kind = now && !r.address.url ? now->kind : notify_guess_kind(str_or_empty(r.address.url));
    for (size_t i = 0; notifier_kind_names[i]; i++)
        if (str_equal(notifier_kind_names[i], s->kind))
            r.kind = (enum notifier_kind)i;
    return r;
}

static int set_notifier(struct applying *p, const struct notifier_spec *s,
                        const struct notifier_info *now, struct err *err)
{
    cleanup_free char *object = str_printf("notifier %s", s->name);
    cleanup_buf struct buf what = BUF_INIT;
    cleanup_buf struct buf address = BUF_INIT;
    struct notify_add_request r = request_of(s, now);
    const char *missing = r.address.url ? (r.address.secret ? NULL : s->secret_env)
                          : s->url_env  ? s->url_env
                                        : "url or url_env";
    char hash[DIGEST_HEX + 1];
    record_encode(&notify_address_type, &r.address, &address);
    bool moved = !missing && is_new_secret(p->access, object, address.data, address.len, hash);
    mention(&what, !now || now->kind != r.kind, notifier_kind_names[r.kind]);
    mention(&what, now && moved, "address");
    mention(&what, now && !record_equal(&notifier_rules_type, &now->rules, &r.rules), "rules");
    if (what.len > 0 && missing)
        return err_set(err, ERR_INVALID, "changing %s requires its URL and secret: set %.60s",
                       object, missing);
    if (what.len == 0 ||
        !apply_steps_print(p, now ? "update" : "add", "notifier", s->name, what.data))
        return 0;
    if (change(p, "notify.add", &r, err) < 0)
        return err_wrap(err, "%s", object);
    return cluster_access_note_applied(p->access, object, hash, err);
}

static int set_notifiers(struct applying *p, struct err *err)
{
    const struct definition *d = p->definition;
    const struct notifier_info *found[FLEET_MAX] = {0};
    cleanup_of(notify_list_reply) struct notify_list_reply all = {0};
    int rv = read_all(p, "notify.list", &all, err);
    if (rv == ERR_UNSUPPORTED && d->notifiers_n == 0) /* release 0.8.0 */
        return 0;
    for (size_t i = 0; i < all.notifiers_n && rv == 0; i++) {
        char *name = all.notifiers[i].name;
        size_t k = 0;
        while (k < d->notifiers_n && differ(d->notifiers[k].name, name))
            k++;
        if (k < d->notifiers_n)
            found[k] = &all.notifiers[i];
        else if (apply_steps_surplus(p, "notifier", name))
            rv = change(p, "notify.remove", &(struct name_request){name}, err);
    }
    for (size_t k = 0; k < d->notifiers_n && rv == 0; k++)
        rv = set_notifier(p, &d->notifiers[k], found[k], err);
    return rv;
}

int apply_steps_settings(struct applying *p, struct err *err)
{
    return set_cluster(p, err) < 0 || set_registries(p, err) < 0 ? err->code
                                                                 : set_notifiers(p, err);
}
