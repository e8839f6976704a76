/* SPDX-License-Identifier: Apache-2.0 */
#include "store/model.h"

#include "base/buf.h"
#include "base/fs/fileset.h"
#include "base/mem.h"
#include "store/model_internal.h"

#include <stdlib.h>
#include <string.h>

bool task_is_terminal(enum task_state state)
{
    return state >= TASK_COMPLETE;
}

bool cause_is_rollback(const char *cause)
{
    return cause && str_starts(cause, CAUSE_ROLLED_BACK);
}

int64_t cause_rollback_target(const char *cause)
{
    return cause_is_rollback(cause) ? strtoll(cause + strlen(CAUSE_ROLLED_BACK), NULL, 10) : 0;
}

bool rollout_is_settled(enum rollout_state rollout)
{
    return rollout == ROLLOUT_NONE || rollout == ROLLOUT_DONE || rollout == ROLLOUT_ROLLED_BACK;
}

bool task_is_healthy(const struct task *task)
{
    return task->state == TASK_RUNNING &&
           (task->health == HEALTH_NONE || task->health == HEALTH_HEALTHY);
}

static bool name_of(const char *name, const char *inner)
{
    static const char first[] = "abcdefghijklmnopqrstuvwxyz0123456789";
    size_t len = strlen(name);
    if (len == 0 || len > 63)
        return false;
    return (strchr(first, name[0]) ||
            (name[0] >= 'A' && name[0] <= 'Z' && strchr(inner, name[0]))) &&
           strspn(name, inner) == len;
}

bool health_is_checked(const struct health_spec *health)
{
    return health->test_n > 0 || health->probe != PROBE_COMMAND;
}

bool ports_collide(const struct port_spec *a, const struct port_spec *b)
{
    return a->published == b->published && a->protocol == b->protocol &&
           (!*str_or_empty(a->host_ip) || !*str_or_empty(b->host_ip) ||
            str_equal(a->host_ip, b->host_ip));
}

bool mount_travels(const struct mount_spec *mount)
{
    return mount->kind == MOUNT_BIND && *str_or_empty(mount->source) != '/' &&
           fileset_is_digest(mount->digest);
}

int64_t spec_lease_ms(const struct spec *spec)
{
    return spec->lease_ms > 0 ? spec->lease_ms : LEASE_DEFAULT_MS;
}

#define YEAR_MS INT64_C(31557600000)

enum {
    STATE_AHEAD_MS = 10000, /* less is what clocks differ by */
    BEYOND_YEARS = 200,     /* no token is for half as long */
};

int64_t token_end_ms(const struct token *token)
{
    int64_t after_ms = token->expires_ms - token->created_ms;
    bool beyond = token->expires_ms != 0 && after_ms > BEYOND_YEARS * YEAR_MS;
    return beyond ? after_ms - BEYOND_YEARS * YEAR_MS : token->expires_ms;
}

int64_t token_expiry_ms(int64_t end_ms, int64_t now_ms, int64_t state_ms)
{
    if (end_ms == 0 || state_ms - now_ms < STATE_AHEAD_MS)
        return end_ms;
    return state_ms + BEYOND_YEARS * YEAR_MS + end_ms;
}

bool mode_is_job(enum service_mode mode)
{
    return mode == MODE_REPLICATED_JOB || mode == MODE_GLOBAL_JOB;
}

bool mode_is_global(enum service_mode mode)
{
    return mode == MODE_GLOBAL || mode == MODE_GLOBAL_JOB;
}

bool name_is_valid(const char *name)
{
    return name_of(name, "abcdefghijklmnopqrstuvwxyz0123456789_-");
}

bool node_name_is_valid(const char *name)
{
    return name_of(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");
}

bool label_key_is_valid(const char *key)
{
    size_t len = strlen(key);
    if (len == 0 || len > 63)
        return false;
    for (size_t i = 0; i < len; i++)
        if (key[i] <= ' ' || key[i] > '~' || key[i] == '=')
            return false;
    return true;
}

bool resources_are_valid(const struct resource *resources, size_t n)
{
    if (n > RESOURCES_MAX)
        return false;
    for (size_t i = 0; i < n; i++) {
        const char *name = str_or_empty(resources[i].name);
        if (!node_name_is_valid(name) || resources[i].count < 1 ||
            resources[i].count > RESOURCE_COUNT_MAX ||
            (i > 0 && strcmp(resources[i - 1].name, name) >= 0))
            return false;
    }
    return true;
}

bool token_name_is_valid(const char *name)
{
    return node_name_is_valid(name) && strspn(name, "0123456789") < strlen(name);
}

/* ":" and 1 to 65535, or nothing. */
static bool is_port(const char *text)
{
    size_t len = strlen(text);
    if (len == 0)
        return true;
    int port = 0;
    if (text[0] != ':' || len < 2 || len > 6 || strspn(text + 1, "0123456789") != len - 1)
        return false;
    for (const char *c = text + 1; *c; c++)
        port = 10 * port + (*c - '0');
    return port > 0 && port <= 65535;
}

bool registry_name_is_valid(const char *name)
{
    static const char inner[] = "abcdefghijklmnopqrstuvwxyz0123456789.-";
    if (strlen(name) > REGISTRY_NAME_MAX)
        return false;
    if (name[0] == '[') {
        size_t host = strspn(name + 1, "0123456789abcdef:.");
        return host > 1 && name[host + 1] == ']' && is_port(name + host + 2);
    }
    size_t host = strspn(name, inner);
    return host > 0 && !strchr(".-", name[0]) && !strchr(".-", name[host - 1]) &&
           is_port(name + host);
}

char *joined(const char *first, char between, const char *second)
{
    struct buf name = BUF_INIT;
    buf_puts(&name, str_or_empty(first));
    buf_putc(&name, between);
    buf_puts(&name, str_or_empty(second));
    return buf_take(&name);
}

char *attachment_network(const char *stack, const struct attachment *attachment)
{
    const char *name = str_or_empty(attachment->network);
    return attachment->full ? str_copy(name) : joined(stack, '_', name);
}

char *content_row_name(enum content_kind kind, const char *source)
{
    return str_printf("%s %s", content_kind_names[kind], str_or_empty(source));
}

char *content_source(const struct content *content)
{
    return str_printf("%s@%lld", str_or_empty(content->base), (long long)content->version);
}

bool content_name_is_valid(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    size_t len = strlen(name);
    return len > 0 && len <= CONTENT_NAME_MAX && name[0] != '.' && strspn(name, allowed) == len;
}

bool volume_is_anywhere(const struct volume *volume)
{
    static const char *const here[] = {"none", "bind", "ext4", "xfs", "btrfs", "vfat"};
    const char *type = pair_get(volume->options, volume->options_n, "type");
    if (!*str_or_empty(type))
        return false;
    for (size_t i = 0; i < sizeof(here) / sizeof(here[0]); i++)
        if (strcmp(type, here[i]) == 0)
            return false;
    return true;
}
