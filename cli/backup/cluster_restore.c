/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/cluster_restore.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/fs/path_name.h"
#include "base/os/process.h"
#include "base/time/clock.h"
#include "cli/common/backup_time.h"
#include "cli/service/service_state.h"
#include "cli/text/progress.h"
#include "cli/text/table.h"
#include "cli/text/units.h"

#include <sys/stat.h>
#include <unistd.h>

enum {
    REQUEST_MAX = 4 * OFFSITE_ACCESS_MAX,
    SSH_PORT = 22,
    POLL_MS = 500,
    TIMEOUT_MS = 120000,
    STUCK_MS = 15000, /* when only services are left that wait or have failed */
};

/* --- the request ------------------------------------------------------------------------------ */

int cluster_restore_check_unused(const struct cluster_restore_options *o,
                                 const struct access_options *access, const char *url_option,
                                 struct err *err)
{
    const char *given = o->at            ? "--at"
                        : o->cluster     ? "--cluster"
                        : o->keep_tokens ? "--keep-tokens"
                                         : access_options_given(access);
    struct stat st;
    if (o->url && stat(o->url, &st) == 0 && S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID,
                       "%s takes an off-site backup target, not a file; to restore a backup file, "
                       "install Wherry on the first machine, copy the file there, run 'wherry "
                       "cluster restore %.40s', and add the other machines",
                       url_option, path_name(o->url));
    return given && !o->url ? err_set(err, ERR_INVALID, "%s requires %s URL", given, url_option)
                            : 0;
}

/* The user has probably logged in to the SFTP server before. */
static void use_own_known_hosts(struct offsite_access *access)
{
    cleanup_of(offsite_url) struct offsite_url url = {0};
    cleanup_buf struct buf found = BUF_INIT;
    struct err ignored;
    if (*access->ssh_known_hosts || offsite_url_parse(access->url, &url, &ignored) < 0 ||
        url.protocol != OFFSITE_SFTP)
        return;
    cleanup_free char *host = url.port != 0 && url.port != SSH_PORT
                                  ? str_printf("[%s]:%" PRId64, url.host, url.port)
                                  : str_copy(url.host);
    const struct process search = {.argv = (const char *const[]){"ssh-keygen", "-F", host, NULL}};
    const struct process_io io = {.out = &found, .max_bytes = OFFSITE_ACCESS_MAX / 2};
    if (process_communicate(&search, &io, &(struct process_limits){0}, &ignored) != 0 ||
        found.len == 0)
        return;
    free(access->ssh_known_hosts);
    access->ssh_known_hosts = buf_take(&found);
}

int cluster_restore_read(const struct cluster_restore_options *o,
                         const struct access_options *access,
                         struct cluster_restore_request *request, struct err *err)
{
    struct backup_selector selector = {0};
    if (backup_time_parse(o->at, clock_wall_ms(), &selector, err) < 0)
        return err->code;
    request->at_ms = selector.at_ms;
    request->snapshot = str_copy(selector.snapshot);
    request->cluster = str_copy(o->cluster);
    request->keep_tokens = o->keep_tokens;
    if (access_options_require(access, o->url, &request->access, err) < 0)
        return err->code;
    use_own_known_hosts(&request->access);
    return 0;
}

void cluster_restore_request_wipe(struct cluster_restore_request *request)
{
    offsite_access_wipe(&request->access);
    record_release(&cluster_restore_request_type, request);
}

static void wipe(struct buf *secret)
{
    if (secret->data)
        explicit_bzero(secret->data, secret->len);
    buf_release(secret);
}

char *cluster_restore_request_format(const struct cluster_restore_request *request)
{
    struct buf packed = BUF_INIT;
    record_encode(&cluster_restore_request_type, request, &packed);
    char *line = mem_alloc(2 * packed.len + 1, 1);
    hex_encode(packed.data, packed.len, line);
    wipe(&packed);
    return line;
}

int cluster_restore_request_receive(struct cluster_restore_request *ret, struct err *err)
{
    struct buf line = BUF_INIT;
    if (file_read("/dev/stdin", REQUEST_MAX, &line, err) < 0)
        return err->code;
    struct buf packed = BUF_INIT;
    size_t len = line.len / 2;
    char *bytes = buf_reserve(&packed, len);
    packed.len = len;
    if (line.len % 2 == 1)
        line.data[2 * len] = '\0'; /* the newline */
    int rv = hex_decode(str_or_empty(line.data), bytes, len)
                 ? record_decode(&cluster_restore_request_type, bytes, len, true, ret, err)
                 : ERR_INVALID;
    wipe(&line);
    wipe(&packed);
    return rv < 0 ? err_set(err, ERR_INVALID,
                            "cannot decode the restore request; use the same Wherry release on "
                            "both machines")
                  : 0;
}

/* --- the summary ------------------------------------------------------------------------------ */

static const char *plural(int64_t n)
{
    return n == 1 ? "" : "s";
}

static bool is_image(const struct cluster_restore_item *item)
{
    return str_equal(item->kind, "image");
}

static bool is_done(const struct cluster_restore_item *item)
{
    return str_equal(item->phase, "done");
}

static bool has_ended(const struct cluster_restore_item *item)
{
    return is_done(item) || str_equal(item->phase, "failed");
}

static char *state_of(const struct cluster_restore_item *item)
{
    const char *node = str_or_empty(item->node);
    if (item->survived)
        return str_printf("not needed: %s still has the data", node);
    if (is_done(item))
        return str_printf("restored%s%s", *node ? " on " : "", node);
    if (*str_or_empty(item->error))
        return str_printf("%s: %s", has_ended(item) ? "failed" : "retrying", item->error);
    if ((str_equal(item->phase, "held") && !item->waits) || has_ended(item))
        return str_copy(has_ended(item) ? "canceled" : "not started");
    if (item->waits)
        return str_copy(item->status);
    if (!*node)
        return str_copy("waiting for a node");
    if (str_equal(item->phase, "loading"))
        return str_printf("loading the dump on %s", node);
    return str_printf("downloading to %s (%" PRId64 "%%)", node, item->percent / 10 * 10);
}

static char *images_state(const struct cluster_restore_info *info)
{
    int64_t all = 0, done = 0;
    for (size_t i = 0; i < info->items_n; i++) {
        all += is_image(&info->items[i]);
        done += is_image(&info->items[i]) && is_done(&info->items[i]);
    }
    if (all == 0)
        return NULL;
    return info->held ? str_printf("%" PRId64 " to restore", all)
                      : str_printf("%" PRId64 " of %" PRId64 " restored", done, all);
}

static void print_line(const char *before, const char *text)
{
    cleanup_buf struct buf clean = BUF_INIT;
    text_clean(text, &clean);
    printf("%s%s\n", before, str_or_empty(clean.data));
}

static void print_items(const struct cluster_restore_info *info)
{
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_free char *images = images_state(info);
    char age[UNITS_TEXT], name[UNITS_IMAGE];
    struct table table;
    table_init(&table, (const char *[]){"DATA", "BACKED UP", "METHOD", "STATE", NULL});
    for (size_t i = 0; i < info->items_n; i++) {
        const struct cluster_restore_item *item = &info->items[i];
        cleanup_free char *state = state_of(item);
        if (is_image(item) && !*str_or_empty(item->error))
            continue;
        table_add(&table, is_image(item) ? units_image(item->name, name) : item->name);
        table_add(&table, units_ago(item->backup_ms, clock_wall_ms(), age));
        table_add(&table, item->method);
        table_add(&table, state);
    }
    const char *const last[] = {"images and deployed files", "", "", images};
    for (size_t i = 0; images && i < ARRAY_SIZE(last); i++)
        table_add(&table, last[i]);
    table_print(&table, &out);
    table_release(&table);
    if (info->items_n > 0)
        printf("\n%s", out.data);
}

void cluster_restore_print(const struct cluster_restore_info *info)
{
    char age[UNITS_TEXT];
    printf("%s cluster %.8s with %" PRId64 " stack%s and %" PRId64
           " service%s. Its state was backed up %s.\n",
           *str_or_empty(info->cluster) ? "Restored" : "Would restore", info->from, info->stacks,
           plural(info->stacks), info->services, plural(info->services),
           clock_wall_ms() - info->backup_ms < 1000
               ? "just now"
               : units_ago(info->backup_ms, clock_wall_ms(), age));
    print_items(info);
    putchar('\n');
    for (size_t i = 0; i < info->items_n; i++) {
        cleanup_free char *before = str_printf("- %s: ", info->items[i].name);
        if (*str_or_empty(info->items[i].note))
            print_line(before, info->items[i].note);
        cleanup_free char *kept =
            str_printf("the files that %s had are kept in volume %s.",
                       str_or_empty(info->items[i].node), str_or_empty(info->items[i].kept));
        if (*str_or_empty(info->items[i].kept))
            print_line(before, kept);
    }
    for (size_t i = 0; i < info->notes_n; i++)
        print_line("- ", info->notes[i]);
}

/* --- the progress ----------------------------------------------------------------------------- */

struct watch {
    struct cluster_restore_info info;
    struct service_list_reply list;
    struct progress progress;
    struct buf shown;
    int64_t changed_ms;
};

/* A job may be due only tomorrow. */
static bool is_up(const struct service_info *s)
{
    return s->removed || s->stopped || str_ends(s->mode, "-job") ||
           service_state_healthy_count(s) >= s->replicas;
}

static int64_t count_down(const struct watch *w, bool only_starting)
{
    int64_t n = 0;
    for (const struct service_info *s = w->list.services;
         s && s < w->list.services + w->list.services_n; s++)
        n += !is_up(s) &&
             (!only_starting || (!str_equal(s->state, "waiting") && !str_starts(s->state, "fail")));
    return n;
}

/* True while a node works on a restore that has not failed, or is about to. */
static bool is_busy(const struct watch *w)
{
    for (size_t i = 0; i < w->info.items_n; i++) {
        const struct cluster_restore_item *item = &w->info.items[i];
        if (!has_ended(item) && !*str_or_empty(item->error) &&
            (is_image(item) || (*str_or_empty(item->node) && !item->waits)))
            return true;
    }
    return false;
}

static bool is_restored(const struct watch *w)
{
    for (size_t i = 0; i < w->info.items_n; i++)
        if (!is_done(&w->info.items[i]) && !w->info.items[i].waits)
            return false;
    return !w->info.held;
}

static void show(struct watch *w)
{
    cleanup_free char *images = images_state(&w->info);
    cleanup_buf struct buf all = BUF_INIT;
    char **lines = NULL;
    size_t n = 0;
    if (*str_or_empty(w->info.awaited))
        ARRAY_ADD(lines, n) = str_printf("looking for data on %s", w->info.awaited);
    if (images)
        ARRAY_ADD(lines, n) = str_printf("images and deployed files: %s", images);
    for (size_t i = 0; i < w->info.items_n; i++) {
        cleanup_free char *state = state_of(&w->info.items[i]);
        if (!is_image(&w->info.items[i]))
            ARRAY_ADD(lines, n) = str_printf("%s: %s", w->info.items[i].name, state);
    }
    ARRAY_ADD(lines, n) = str_printf("services: %" PRId64 " still to start", count_down(w, false));
    progress_show(&w->progress, lines, n);
    for (size_t i = 0; i < n; i++) {
        buf_puts(&all, lines[i]);
        free(lines[i]);
    }
    free(lines);
    if (str_equal(all.data, w->shown.data))
        return;
    w->changed_ms = clock_boot_ms();
    buf_reset(&w->shown);
    buf_puts(&w->shown, all.data);
}

static int poll_once(struct cli *cli, struct watch *w, struct err *err)
{
    struct cluster_restore_info info;
    struct service_list_reply list;
    if (cli_call(cli, "offsite.cluster_status", &(struct empty){0}, &info, err) < 0)
        return err->code;
    record_release(&cluster_restore_info_type, &w->info);
    w->info = info;
    if (cli_brief(cli, "service.list", &(struct filter_request){0}, &list, err) < 0)
        return err->code;
    record_release(&service_list_reply_type, &w->list);
    w->list = list;
    show(w);
    return 0;
}

static int follow(struct cli *cli, struct watch *w, int64_t timeout_ms, struct err *err)
{
    for (w->changed_ms = clock_boot_ms();; usleep(POLL_MS * 1000)) {
        int rv = poll_once(cli, w, err);
        if (rv == 0 && is_busy(w))
            w->changed_ms = clock_boot_ms();
        int64_t still_ms = clock_boot_ms() - w->changed_ms;
        if (rv < 0 && (!cli_may_retry(rv) || still_ms > timeout_ms))
            return rv;
        bool is_stuck = still_ms > STUCK_MS && !w->info.held && count_down(w, true) == 0;
        if (rv == 0 &&
            ((is_restored(w) && count_down(w, false) == 0) || is_stuck || still_ms > timeout_ms))
            return 0;
    }
}

static bool is_complete(const struct watch *w)
{
    for (size_t i = 0; i < w->list.services_n; i++)
        if (w->list.services[i].left_stopped && !w->list.services[i].removed)
            return false;
    return count_down(w, false) == 0 && is_restored(w);
}

static void print_services(const struct watch *w)
{
    int64_t stopped = 0;
    putchar('\n');
    for (size_t i = 0; i < w->list.services_n; i++) {
        const struct service_info *s = &w->list.services[i];
        cleanup_free char *before = str_printf("%s is not running: ", s->name);
        stopped += s->stopped;
        if (s->left_stopped)
            print_line(before, "it was stopped because its data is missing (see 'wherry status')");
        else if (!is_up(s))
            print_line(before, *str_or_empty(s->message) ? s->message : s->state);
    }
    if (count_down(w, false) > 0 || !is_restored(w))
        printf("The cluster keeps trying. See 'wherry why', and watch it again with 'wherry "
               "cluster restore --start'.\n");
    else if (stopped > 0)
        printf("All services are running, except %" PRId64 " that %s stopped.\n", stopped,
               stopped == 1 ? "is" : "are");
    else
        printf("All services are running.\n");
}

int cluster_restore_start(struct cli *cli, int64_t timeout_ms,
                          struct cluster_restore_info *ret_info, struct err *err)
{
    struct watch w = {0};
    if (cli_call(cli, "offsite.cluster_start", &(struct empty){0}, &(struct empty){0}, err) < 0)
        return err->code;
    progress_init(&w.progress, cli->json ? stderr : stdout);
    int rv = follow(cli, &w, timeout_ms ? timeout_ms : TIMEOUT_MS, err);
    progress_clear(&w.progress);
    progress_end(&w.progress);
    if (rv == 0 && !cli->json) {
        cluster_restore_print(&w.info);
        print_services(&w);
    }
    if (rv == 0 && !is_complete(&w))
        cli->exit_status = err_exit_status(ERR_FAILED);
    if (rv == 0 && ret_info)
        *ret_info = w.info;
    else
        record_release(&cluster_restore_info_type, &w.info);
    record_release(&service_list_reply_type, &w.list);
    buf_release(&w.shown);
    return rv;
}
