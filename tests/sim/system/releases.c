/* SPDX-License-Identifier: Apache-2.0 */
#include "releases.h"

static const struct stack_file *files[STACKS][RELEASES_MAX];
static struct service_file each[STACKS][SERVICES][RELEASES_MAX], merged[STACKS][SERVICES];

void releases_add(const struct stack_file *file)
{
    files[file->stack][file->release] = file;
    for (int role = 0; role < SERVICES; role++) {
        const struct service_file *s = &file->services[role];
        struct service_file *any = &merged[file->stack][role];
        if (!s->present)
            continue;
        each[file->stack][role][s->release] = *s;
        any->present = true;
        any->features |= s->features;
        any->storage = s->storage ?: any->storage;
        any->release = s->release;
        any->needs = s->needs;
        any->replicas = s->replicas;
    }
}

const struct stack_file *releases_file(int stack, int release)
{
    return files[stack][release];
}

const struct service_file *releases_service(int stack, int role, int64_t release)
{
    return &each[stack][role][release > 0 && release < RELEASES_MAX ? release : 0];
}

const struct service_file *releases_any(int stack, int role)
{
    return &merged[stack][role];
}

bool releases_all_have(int stack, int role, const char *text)
{
    for (int release = 1; release < RELEASES_MAX; release++)
        if (each[stack][role][release].present &&
            !service_file_has(&each[stack][role][release], text))
            return false;
    return true;
}
