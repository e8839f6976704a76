/* SPDX-License-Identifier: Apache-2.0 */
#include "base/legacy_reason.h"

#include "base/base.h"
#include "base/reason.h"

#include <fnmatch.h>

enum {
    ALERT_KEY_WORDS = 3,
};

struct pattern {
    const char *glob; /* as fnmatch(3) takes it; NULL ends a table */
    int reason;
};

static int match(const struct pattern *table, const char *text)
{
    while (table->glob && fnmatch(table->glob, str_or_empty(text), 0) != 0)
        table++;
    return table->reason;
}

/* --- errors ----------------------------------------------------------------------------------- */

/* Take the name at @text, quoted or not, as the object. Returns what follows it, or NULL. */
static const char *take_object(struct err *err, const char *text, const char *ends)
{
    bool quoted = *text == '\'';
    size_t len = strcspn(text + quoted, quoted ? "'" : ends);
    if (len == 0 || len >= sizeof(err->object))
        return NULL;
    memcpy(err->object, text + quoted, len);
    err->object[len] = '\0';
    return text + quoted + len + (quoted && text[quoted + len] == '\'');
}

/* "there is no service 'app.wbe' ..." and "service app.wbe does not exist" */
static bool classify_missing(struct err *err)
{
    static const struct {
        const char *noun;
        int reason;
    } nouns[] = {
        {"stack or service ", REASON_NO_SUCH_STACK_OR_SERVICE},
        {"service ", REASON_NO_SUCH_SERVICE},
        {"stack ", REASON_NO_SUCH_STACK},
        {"task ", REASON_NO_SUCH_TASK},
        {"container ", REASON_NO_SUCH_CONTAINER},
        {"job ", REASON_NO_SUCH_JOB},
        {"node ", REASON_NO_SUCH_NODE},
        {"member ", REASON_NO_SUCH_NODE},
        {"volume ", REASON_NO_SUCH_VOLUME},
        {"network ", REASON_NO_SUCH_NETWORK},
        {"config ", REASON_NO_SUCH_CONFIG},
        {"secret ", REASON_NO_SUCH_SECRET},
        {"token ", REASON_NO_SUCH_TOKEN},
        {"notifier ", REASON_NO_SUCH_NOTIFIER},
    };
    static const char lead[] = "there is no ";
    const char *at = strstr(err->msg, lead);
    for (size_t i = 0; i < ARRAY_SIZE(nouns); i++) {
        const char *noun = at ? at + strlen(lead) : strstr(err->msg, nouns[i].noun);
        if (!noun || !str_starts(noun, nouns[i].noun))
            continue;
        const char *rest = take_object(err, noun + strlen(nouns[i].noun), " ,:;()");
        if (!rest || (!at && !str_equal(rest, " does not exist")))
            continue;
        err->reason = (unsigned short)(strstr(rest, ": it is on ") ? REASON_VOLUME_ON_OTHER_NODE
                                                                   : nouns[i].reason);
        err->prefix_len = (unsigned char)((at ? at : noun) - err->msg);
        return true;
    }
    err->object[0] = '\0';
    return false;
}

void legacy_reason_classify(struct err *err)
{
    static const struct pattern any_code[] = {
        {"*has an unknown field*", REASON_UNKNOWN_FIELD},
        {"*does not know the verb *", REASON_UNKNOWN_METHOD},
        {"*; --stale shows*", REASON_STATE_NOT_CURRENT},
        {"image * is not on this machine", REASON_NO_SUCH_IMAGE},
        {"'*' is no name for a container: * 0-9 and -", REASON_INVALID_CONTAINER_NAME},
        {"* is what it has now", REASON_REVISION_IS_CURRENT},
        {"* is the last member of the cluster", REASON_LAST_NODE},
        {"*connection refused*", REASON_CONNECTION_REFUSED},
        {"*free or allowed*", REASON_SIZE_LIMIT},
        {0},
    };
    static const struct pattern not_started[] = {
        {"*not found*", REASON_COMMAND_NOT_FOUND},
        {"*o such file*", REASON_NO_SUCH_FILE},
        {"*ermission denied*", REASON_COMMAND_NOT_EXECUTABLE},
        {"*open executable*", REASON_COMMAND_NOT_EXECUTABLE},
        {0},
    };
    if (err->code == ERR_NOTFOUND && classify_missing(err))
        return;
    int reason = match(any_code, err->msg);
    if (reason == REASON_NONE && err->code == ERR_FAILED)
        reason = match(not_started, err->msg);
    err->reason = (unsigned short)reason;
    if (reason == REASON_NO_SUCH_IMAGE)
        take_object(err, err->msg + strlen("image "), " ");
    if (reason == REASON_INVALID_CONTAINER_NAME || reason == REASON_LAST_NODE)
        take_object(err, err->msg, " ");
    /* The command line now adds this hint itself, for commands that have the option. */
    char *hint = strstr(err->msg, "; --stale shows");
    if (hint)
        *hint = '\0';
}

/* --- tasks ------------------------------------------------------------------------------------ */

int legacy_reason_of_task(const char *reason, const char *message)
{
    static const struct pattern tasks[] = {
        {"cannot start: *not found*", REASON_COMMAND_NOT_FOUND},
        {"cannot start: *o such file*", REASON_START_FILE_MISSING},
        {"cannot start: *ermission denied*", REASON_COMMAND_NOT_EXECUTABLE},
        {"cannot start: *open executable*", REASON_COMMAND_NOT_EXECUTABLE},
        {"cannot start: *", REASON_START_FAILED},
        /* Below feature level 10 the state drops the reasons of newer nodes too. */
        {"/* has held data but *", REASON_STORAGE_MISSING},
        {"/* was replaced or deleted; *", REASON_STORAGE_REPLACED},
        {"ready*", REASON_READY},
        {"waits for its lease*", REASON_WAITING_FOR_LEASE},
        {"waits for the task whose network*", REASON_WAITING_FOR_NETWORK},
        {"exited with *", REASON_EXITED},
        {"killed: out of memory*", REASON_OUT_OF_MEMORY},
        {"its node is down*", REASON_NODE_DOWN},
        {0},
    };
    return *str_or_empty(reason) ? reason_parse(reason) : match(tasks, message);
}

int legacy_reason_of_slot(const char *reason, const char *message)
{
    static const struct pattern slots[] = {
        {"waits for its successor to be ready", REASON_WAITING_FOR_SUCCESSOR},
        {"waits for *", REASON_WAITING_FOR_DEPENDENCY},
        {NULL, REASON_UNSCHEDULABLE},
    };
    return *str_or_empty(reason) ? reason_parse(reason) : match(slots, message);
}

/* --- findings --------------------------------------------------------------------------------- */

/* Each is "KIND/TEXT". */
static const struct pattern findings[] = {
    {"member/its disk is full*", REASON_DISK_FULL},
    {"member/its disk gets full*", REASON_DISK_LOW},
    {"member/it has no new backup*", REASON_BACKUP_FAILED},
    {"member/locked since it started*", REASON_NODE_LOCKED},
    {"member/it does not have the cluster key*", REASON_CLUSTER_KEY_MISSING},
    {"member/its certificate was not renewed*", REASON_NODE_CERTIFICATE_EXPIRING},
    {"member/other members cannot connect*", REASON_NODE_PORT_CLOSED},
    {"member/the clock of *", REASON_CLOCK_SKEW},
    {"member/down for *", REASON_NODE_DOWN},
    {"member/the cluster was recovered without it", REASON_NODE_CUT_OFF},
    {"member/* hears nothing from it*", REASON_NODE_UNREACHABLE},
    {"member/it cannot hold the moving address*", REASON_FLOATING_IP_FAILED},
    {"member/its ingress is behind*", REASON_INGRESS_OUTDATED},
    {"member/it serves no web site*", REASON_INGRESS_DOWN},
    {"network/containers of one do not reach*", REASON_CONTAINERS_UNREACHABLE},
    {"network/published ports of one*", REASON_PUBLISHED_PORTS_UNREACHABLE},
    {"network/* of the packets between them are lost", REASON_PACKET_LOSS},
    {"network/*", REASON_NETWORK_ERROR},
    {"cluster/no leader now*", REASON_ELECTING_LEADER},
    {"cluster/no leader, *", REASON_NO_LEADER},
    {"cluster/* has joined, and waits for the state", REASON_WAITING_FOR_STATE},
    {"cluster/* voters are up: *", REASON_QUORUM_AT_RISK},
    {"cluster/the certificate of the cluster's CA ends*", REASON_CA_EXPIRING},
    {"service/its rollout is paused*", REASON_ROLLOUT_PAUSED},
    {"service/its last rollout went back*", REASON_ROLLED_BACK},
    {"service/its last run failed*", REASON_JOB_FAILED},
    {"service/cannot look for a newer image*", REASON_UPDATE_CHECK_FAILED},
    {"service/no task runs: *", REASON_TASKS_FAILING},
    {"service/[0-9]* of * tasks run*: *", REASON_TASKS_FAILING},
    {"service/http*://* is paused", REASON_SITE_PAUSED},
    {"service/http*://*: *", REASON_SITE_ERROR},
    {"service/http*://* is *", REASON_SITE_BLOCKED},
    {"volume/*", REASON_VOLUME_UNAVAILABLE},
    {"certificate/*", REASON_CERTIFICATE_PROBLEM},
    {"notifier/*", REASON_NOTIFIER_FAILING},
    {0},
};

int legacy_reason_of_finding(const char *reason, const char *kind, const char *text)
{
    if (*str_or_empty(reason))
        return reason_parse(reason);
    cleanup_free char *both = str_printf("%s/%s", str_or_empty(kind), str_or_empty(text));
    return match(findings, both);
}

int legacy_reason_of_host_check(const char *reason, const char *line)
{
    static const struct pattern checks[] = {
        {"OCI runtime:*", REASON_OCI_RUNTIME_MISSING},
        {"address:*", REASON_NO_DEFAULT_ADDRESS},
        {"name:*", REASON_INVALID_NODE_NAME},
        {"firewall: other members*nft *", REASON_NFTABLES_BLOCKS_NODES},
        {"firewall: other members*", REASON_FIREWALL_BLOCKS_NODES},
        {0},
    };
    return *str_or_empty(reason) ? reason_parse(reason) : match(checks, line);
}

/* A finding's text changes while it lasts ("down for 5 s"), but its first words before any number
 * or detail do not. */
size_t legacy_reason_alert_key_length(const char *text)
{
    size_t n = 0, limit = strcspn(text, "0123456789:;,");
    for (int words = 0; n < limit && words < ALERT_KEY_WORDS; n++)
        words += text[n] == ' ';
    return n;
}
