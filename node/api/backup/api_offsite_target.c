/* SPDX-License-Identifier: Apache-2.0 */
/*
 * API methods about backup targets. Setting one takes these steps:
 *
 *     open or create the repository here ──► open it from the other nodes ──► store the target
 *
 * A change of settings alone takes only the last, so it works while the target is down.
 */
#include "base/base.h"
#include "base/list.h"
#include "base/offsite/offsite_ssh.h"
#include "base/reason.h"
#include "base/time/cron.h"
#include "node/api/api.h"
#include "node/api/backup/offsite_probe.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/security/trust/offsite_keys.h"
#include "node/security/trust/target_encryption.h"
#include "store/level.h"
#include "store/offsite/offsite_gaps.h"
#include "store/offsite/offsite_items.h"

struct setting {
    struct api_call *call;
    bool replace;
    bool force;
    struct offsite_target old; /* zeroed if there is none */
    struct offsite_access access;
    char *repository_id;
    struct offsite_set_reply reply;
    size_t waiting;     /* probes of other nodes */
    struct err refusal; /* of the first node that cannot use it */
};

struct asked_node {
    struct setting *setting;
    char *name;
};

static void setting_end(struct setting *s, const struct err *err)
{
    if (err->code != 0)
        api_fail(s->call, err);
    else
        api_reply(s->call, &s->reply);
    record_release(&offsite_target_type, &s->old);
    offsite_access_wipe(&s->access);
    free(s->repository_id);
    record_release(&offsite_set_reply_type, &s->reply);
    free(s);
}

/* --- storing ---------------------------------------------------------------------------------- */

static void describe_content(struct store *store, struct offsite_set_reply *reply)
{
    struct offsite_item *items;
    struct offsite_gap *gaps;
    size_t n;
    offsite_items_list(store, &items, &n);
    for (size_t i = 0; i < n; i++) {
        if (str_equal(items[i].schedule, OFFSITE_OFF)) {
            LIST_ADD(reply->excluded) = str_printf(
                "%s %s (backup: false)", offsite_kind_names[items[i].kind], items[i].item);
            continue;
        }
        reply->volumes += items[i].kind == OFFSITE_VOLUME;
        reply->images += items[i].kind == OFFSITE_IMAGE;
    }
    record_free_list(&offsite_item_type, items, n);
    offsite_gaps_list(store, NULL, &gaps, &n);
    for (size_t i = 0; i < n; i++)
        LIST_ADD(reply->excluded) = str_printf("%s of %s", gaps[i].what, gaps[i].user);
    record_free_list(&offsite_gap_type, gaps, n);
}

static void on_stored(void *arg, const struct change_result *result)
{
    struct setting *s = arg;
    if (result->err.code == 0 && s->reply.measured)
        describe_content(s->call->daemon->store, &s->reply);
    setting_end(s, &result->err);
}

static int check_unchanged(const struct setting *s, struct err *err)
{
    struct daemon *d = s->call->daemon;
    cleanup_of(offsite_target) struct offsite_target now = {0};
    if (d->stopping)
        return err_set(err, ERR_UNAVAILABLE, "this node is shutting down");
    if (s->call->over)
        return err_set(err, ERR_CANCELED, "the request was canceled");
    store_find(d->store, TABLE_OFFSITE_TARGET, s->reply.name, &now);
    if (str_equal(now.repository_id, s->old.repository_id) ||
        str_equal(now.repository_id, s->repository_id))
        return 0;
    return err_set(err, ERR_CONFLICT, "target %s was modified concurrently; try again",
                   s->reply.name);
}

static void store_target(struct setting *s)
{
    struct api_call *c = s->call;
    struct change_offsite_set change = {.target = {.name = s->reply.name,
                                                   .url = s->access.url,
                                                   .repository_id = s->repository_id,
                                                   .settings = s->reply.settings}};
    const struct seal_key *key;
    struct err err;
    if (check_unchanged(s, &err) < 0 || keys_current(c->daemon->trust->keys, &key, &err) < 0) {
        setting_end(s, &err);
        return;
    }
    s->reply.url = str_copy(s->access.url);
    s->reply.added = !str_equal(s->old.repository_id, s->repository_id);
    s->reply.bytes_cut |= s->reply.settings.host_paths && !s->old.settings.host_paths;
    target_encryption_seal(key, s->reply.name, &s->access, &change.target.access);
    propose_change_for(c->daemon->member->propose, &c->caller, CHANGE_OFFSITE_SET, &change, NULL,
                       PROPOSE_TIMEOUT_MS, on_stored, s);
    record_release(&sealed_type, &change.target.access);
}

/* --- probing ---------------------------------------------------------------------------------- */

static void count_probe(struct setting *s, const char *node, const struct offsite_probe_reply *r)
{
    s->reply.bytes += r->bytes;
    s->reply.bytes_cut |= r->bytes_cut;
    if (r->same_disk)
        LIST_ADD(s->reply.warnings) =
            str_printf("%s is on the same disk as the data of %s, so it is not off-site: one "
                       "failure would destroy both",
                       s->access.url, node);
}

static void count_answer(struct setting *s)
{
    if (--s->waiting > 0)
        return;
    if (s->refusal.code != 0)
        setting_end(s, &s->refusal);
    else
        store_target(s);
}

static void note_refusal(struct setting *s, const char *node, const struct err *cause)
{
    struct err err = *cause;
    bool is_other = err.code == 0 || err.reason == REASON_NO_REPOSITORY;
    if (is_other && *s->access.url == '/')
        err_set_reason(&err, ERR_FAILED, REASON_NO_REPOSITORY, node,
                       "the node sees a different directory at this path than node %s does: mount "
                       "one file server there on "
                       "every node, or use S3 or SFTP",
                       s->call->daemon->name);
    else if (is_other)
        err_set_reason(&err, ERR_FAILED, REASON_NO_REPOSITORY, node,
                       "the node reaches a different server at this URL than node %s does",
                       s->call->daemon->name);
    s->reply.bytes_cut = true;
    if (s->force)
        LIST_ADD(s->reply.warnings) = str_printf("backups of node %s will fail: %s", node, err.msg);
    else if (s->refusal.code == 0)
        err_set_from(&s->refusal, &err, ERR_FAILED,
                     "node %s cannot use the target (--force sets it anyway): %s", node, err.msg);
}

static void on_probed_there(void *arg, const struct err *err, const struct offsite_probed *probed)
{
    struct asked_node *asked = arg;
    struct setting *s = asked->setting;
    if (err->code == 0 && str_equal(probed->reply.repository_id, s->repository_id))
        count_probe(s, asked->name, &probed->reply);
    else
        note_refusal(s, asked->name, err);
    free(asked->name);
    free(asked);
    count_answer(s);
}

static void probe_others(struct setting *s)
{
    struct daemon *d = s->call->daemon;
    struct node *nodes;
    size_t n;
    s->waiting = 1;
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++) {
        if (nodes[i].witness || nodes[i].id == d->id)
            continue;
        if (nodes[i].status != NODE_UP) {
            s->reply.bytes_cut = true;
            LIST_ADD(s->reply.warnings) = str_printf(
                "node %s is down, so it is not known whether it can use the target", nodes[i].name);
            continue;
        }
        struct asked_node asked = {.setting = s, .name = str_copy(nodes[i].name)};
        s->waiting++;
        offsite_probe_there(d, nodes[i].id, &s->access, on_probed_there,
                            mem_copy(&asked, sizeof(asked)));
    }
    record_free_list(&node_type, nodes, n);
    count_answer(s);
}

static int check_repository(const struct setting *s, const struct err *failed, const char *id,
                            struct err *err)
{
    bool must_stay = s->old.id != 0 && !s->replace;
    if (must_stay && (failed->reason == REASON_NO_REPOSITORY ||
                      (failed->code == 0 && !str_equal(id, s->old.repository_id))))
        return err_set_reason(err, ERR_FAILED, REASON_NO_REPOSITORY, s->old.name,
                              "the repository of target %s is no longer at its URL: bring it back, "
                              "or start a new one with --replace",
                              s->old.name);
    if (failed->reason == REASON_WRONG_RECOVERY_KEY)
        return err_set_from(err, failed, failed->code,
                            "this URL has a repository with another recovery key: pass its key "
                            "with --key-file, or use an empty location");
    /* Clients take these codes for a problem of their own connection. */
    bool misleads =
        failed->code == ERR_UNAVAILABLE || failed->code == ERR_TIMEOUT || failed->code == ERR_IO;
    if (failed->code != 0)
        return err_set_from(err, failed, misleads ? ERR_FAILED : failed->code, "%s", failed->msg);
    return check_unchanged(s, err);
}

static void on_probed_here(void *arg, const struct err *failed, const struct offsite_probed *probed)
{
    struct setting *s = arg;
    struct err err;
    s->repository_id = str_copy(probed->reply.repository_id);
    if (check_repository(s, failed, s->repository_id, &err) < 0) {
        setting_end(s, &err);
        return;
    }
    if (probed->known_hosts) {
        free(s->access.ssh_known_hosts);
        s->access.ssh_known_hosts = str_copy(probed->known_hosts);
        s->reply.host_key = offsite_ssh_fingerprint(probed->known_hosts);
    }
    s->reply.created = probed->created;
    s->reply.settings.append_only =
        probed->append_only && store_level(s->call->daemon->store) >= OFFSITE_APPEND_LEVEL;
    s->reply.measured = true;
    count_probe(s, s->call->daemon->name, &probed->reply);
    probe_others(s);
}

/* --- reading the request ---------------------------------------------------------------------- */

static bool take_text(char **field, const char *given)
{
    if (!*str_or_empty(given))
        return false;
    if (*field)
        explicit_bzero(*field, strlen(*field));
    free(*field);
    *field = str_copy(given);
    return true;
}

static void take_number(int64_t *field, const struct offsite_number *given)
{
    if (given->given)
        *field = given->value;
}

static int check_schedule(const struct offsite_settings *settings, int64_t now_ms, struct err *err)
{
    struct zone zone = {0};
    struct cron cron;
    bool is_off = str_equal(settings->schedule, OFFSITE_OFF);
    if (!is_off && cron_parse(settings->schedule, &cron, err) < 0)
        return err_wrap(err, "invalid schedule");
    if (zone_load(str_or_empty(settings->zone), &zone, err) < 0)
        return err->code;
    bool is_never = !is_off && cron_next(&cron, &zone, now_ms) == INT64_MAX;
    zone_release(&zone);
    return is_never ? err_set(err, ERR_INVALID, "invalid schedule: it never matches any date") : 0;
}

/* The state checks these too, but only after a repository was created. */
static int check_limits(const struct offsite_settings *settings, struct err *err)
{
    const struct offsite_retention *k = &settings->keep;
    const int64_t counts[] = {k->hourly, k->daily, k->weekly, k->monthly};
    for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
        if (counts[i] < 0 || counts[i] > BACKUP_KEEP_MAX)
            return err_set(err, ERR_INVALID, "the number of backups to keep must be 0 to %d",
                           BACKUP_KEEP_MAX);
    if (k->hourly + k->daily + k->weekly + k->monthly == 0)
        return err_set(err, ERR_INVALID,
                       "the numbers of backups to keep are all 0: keep at least one backup");
    return 0;
}

static int read_settings(struct setting *s, const struct offsite_set_request *r, struct err *err)
{
    struct offsite_settings *settings = &s->reply.settings;
    if (s->old.id != 0)
        record_copy(&offsite_settings_type, &s->old.settings, settings);
    else
        *settings = (struct offsite_settings){.schedule = str_copy(OFFSITE_SCHEDULE),
                                              .keep = OFFSITE_RETENTION};
    take_text(&settings->schedule, r->schedule);
    take_text(&settings->zone, r->zone);
    take_number(&settings->keep.hourly, &r->hourly);
    take_number(&settings->keep.daily, &r->daily);
    take_number(&settings->keep.weekly, &r->weekly);
    take_number(&settings->keep.monthly, &r->monthly);
    take_number(&settings->limit_bytes, &r->limit_bytes);
    if (r->host_paths.given)
        settings->host_paths = r->host_paths.value != 0;
    if (check_schedule(settings, daemon_now_ms(s->call->daemon), err) < 0)
        return err->code;
    return check_limits(settings, err);
}

static int fill_keys(struct setting *s, struct err *err)
{
    struct daemon *d = s->call->daemon;
    struct offsite_access *a = &s->access;
    cleanup_free char *public = NULL;
    if (!*str_or_empty(a->recovery_key)) {
        free(steal(&a->recovery_key));
        if (offsite_keys_recovery(d, s->reply.name, true, &a->recovery_key, err) < 0)
            return err->code;
    }
    if (!str_starts(a->url, "sftp:") || *str_or_empty(a->ssh_key))
        return 0;
    free(steal(&a->ssh_key));
    return offsite_keys_ssh(d, &a->ssh_key, &public, err);
}

static void warn_of_second_key(struct setting *s)
{
    cleanup_free char *first = NULL;
    struct err ignored;
    if (store_count(s->call->daemon->store, TABLE_OFFSITE_TARGET) > (s->old.id != 0) &&
        offsite_keys_recovery(s->call->daemon, "", true, &first, &ignored) == 0 &&
        !str_equal(first, s->access.recovery_key))
        LIST_ADD(s->reply.warnings) =
            str_copy("this target has another recovery key than the first one: keep both keys");
}

/* Stored credentials are kept only for the URL that they were given for. */
static int read_access(struct setting *s, const struct offsite_access *given, struct err *err)
{
    struct offsite_access *a = &s->access;
    bool moves = *str_or_empty(given->url) && !str_equal(given->url, s->old.url);
    if (s->old.id == 0 && !moves)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_TARGET, s->reply.name,
                              "no such backup target: %s (give a URL to add it)", s->reply.name);
    if (s->old.id != 0 && moves && !s->replace)
        return err_set(err, ERR_EXISTS,
                       "target %s already has another URL: add a second target with --name NAME, "
                       "or change this one with --replace",
                       s->old.name);
    if (!moves && s->old.access.data.len > 0 &&
        target_encryption_open(s->call->daemon, &s->old, a, err) < 0)
        return err->code;
    take_text(&a->url, moves ? given->url : s->old.url);
    take_text(&a->recovery_key, given->recovery_key);
    take_text(&a->access_key_id, given->access_key_id);
    take_text(&a->secret_access_key, given->secret_access_key);
    take_text(&a->region, given->region);
    take_text(&a->ca, given->ca);
    take_text(&a->ssh_key, given->ssh_key);
    take_text(&a->ssh_known_hosts, given->ssh_known_hosts);
    if (fill_keys(s, err) < 0)
        return err->code;
    warn_of_second_key(s);
    return 0;
}

static int check_level(struct store *store, struct err *err)
{
    if (store_level(store) >= OFFSITE_LEVEL)
        return 0;
    return err_set(
        err, ERR_UNSUPPORTED,
        "off-site backups require version 0.10 on all nodes: run 'wherry machine upgrade'");
}

static int read_request(struct setting *s, const struct offsite_set_request *r, struct err *err)
{
    struct daemon *d = s->call->daemon;
    const struct seal_key *key;
    s->reply.name = str_copy(*str_or_empty(r->name) ? r->name : OFFSITE_DEFAULT_NAME);
    if (check_level(d->store, err) < 0 || keys_current(d->trust->keys, &key, err) < 0)
        return err->code;
    if (str_starts(str_or_empty(r->access.url), "rest:") &&
        store_level(d->store) < OFFSITE_APPEND_LEVEL)
        return err_set(err, ERR_UNSUPPORTED,
                       "a REST server requires Wherry version 0.11 on all nodes: run 'wherry "
                       "machine upgrade'");
    if (!name_is_valid(s->reply.name))
        return err_set(err, ERR_INVALID,
                       "invalid name '%.64s': use lowercase letters, digits and '-'",
                       s->reply.name);
    if (store_find(d->store, TABLE_OFFSITE_TARGET, s->reply.name, &s->old) < 0 &&
        store_count(d->store, TABLE_OFFSITE_TARGET) >= OFFSITE_TARGETS_MAX)
        return err_set(err, ERR_TOOBIG, "too many backup targets (limit %d)", OFFSITE_TARGETS_MAX);
    return read_settings(s, r, err) < 0 ? err->code : read_access(s, &r->access, err);
}

/* --- the methods ------------------------------------------------------------------------------ */

void api_offsite_set(struct api_call *c, const void *request)
{
    const struct offsite_set_request *r = request;
    struct setting *s = mem_alloc(1, sizeof(*s));
    struct err err;
    *s = (struct setting){.call = c, .replace = r->replace, .force = r->force};
    if (read_request(s, r, &err) < 0) {
        setting_end(s, &err);
    } else if (s->old.access.data.len > 0 && !r->replace &&
               record_equal(&offsite_access_type, &r->access, &(struct offsite_access){0})) {
        s->repository_id = str_copy(s->old.repository_id);
        store_target(s);
    } else {
        offsite_probe_here(c->daemon, &s->access, s->old.id == 0 || s->replace, on_probed_here, s);
    }
}

void api_offsite_key(struct api_call *c, const void *request)
{
    const struct offsite_key_request *r = request;
    cleanup_of(offsite_key_reply) struct offsite_key_reply reply = {0};
    cleanup_access struct offsite_access own = {0};
    struct err err;
    if (check_level(c->daemon->store, &err) < 0 ||
        offsite_keys_recovery(c->daemon, r->name, r->or_next, &reply.recovery_key, &err) < 0 ||
        offsite_keys_ssh(c->daemon, &own.ssh_key, &reply.ssh_public_key, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    api_reply(c, &reply);
    explicit_bzero(reply.recovery_key, strlen(reply.recovery_key));
}

void api_offsite_remove(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    api_propose(c, CHANGE_OFFSITE_REMOVE, &(struct change_offsite_remove){.name = r->name});
}
