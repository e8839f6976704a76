/* SPDX-License-Identifier: Apache-2.0 */
/* How the kernel comes to have what ruleset.c builds. */
#include "base/err.h"
#include "runtime/net/firewall/nft_table.h"
#include "runtime/net/firewall/ruleset.h"

#include <string.h>

void ruleset_forget(struct ruleset_memory *memory)
{
    nft_batch_release(&memory->last);
    *memory = (struct ruleset_memory){0};
}

/* Somebody may have changed our table too since we looked last. */
static bool is_untouched(struct netlink *nl, const struct ruleset_memory *memory)
{
    uint32_t generation;
    struct err err;
    return memory->known && nft_generation(nl, &generation, &err) == 0 &&
           generation == memory->generation;
}

/* What the kernel has is @b, which becomes what is remembered. */
static void remember(struct ruleset_memory *memory, struct nft_batch *b, bool known,
                     uint32_t generation)
{
    nft_batch_release(&memory->last);
    memory->last = *b;
    *b = (struct nft_batch){0};
    memory->known = known;
    memory->generation = generation;
}

static bool found_is(const struct nft_found *found, const struct nft_batch *b)
{
    return found->exists && strcmp(found->version, b->version) == 0 &&
           found->chains == b->chains_n && found->rules == b->rules_n &&
           found->elements == b->elements_n;
}

/* Nobody has touched the table: tell the difference. */
static int update(struct netlink *nl, struct ruleset_memory *memory, struct nft_batch *b,
                  struct ruleset_result *ret, struct err *err)
{
    struct nft_sent sent;
    int rc = nft_update(nl, &memory->last, b, &sent, err);
    if (rc < 0)
        return rc;
    uint32_t generation;
    struct err later;
    *ret = (struct ruleset_result){
        .changed = sent.commits > 0, .commits = sent.commits, .bytes = sent.bytes};
    /* Ours alone, or somebody's too. */
    bool known = nft_generation(nl, &generation, &later) == 0 &&
                 generation == memory->generation + sent.commits;
    remember(memory, b, known, generation);
    return 0;
}

/* Look, and put all of it in place unless it is there. */
static int replace(struct netlink *nl, struct ruleset_memory *memory, struct nft_batch *b,
                   struct ruleset_result *ret, struct err *err)
{
    uint32_t before, generation;
    struct nft_found found;
    int rc = nft_generation(nl, &before, err);
    if (rc == 0)
        rc = nft_probe(nl, b, &found, err);
    if (rc < 0)
        return rc;
    ret->changed = !found_is(&found, b);
    ret->commits = ret->changed;
    if (ret->changed)
        rc = nft_install(nl, b, err);
    if (rc == 0)
        rc = nft_generation(nl, &generation, err);
    if (rc == 0)
        remember(memory, b, generation == before + ret->changed, generation);
    else
        ruleset_forget(memory);
    return rc;
}

void ruleset_recheck(struct netlink *nl, struct ruleset_memory *memory)
{
    struct nft_found found;
    struct err err;
    if (!memory->last.table || is_untouched(nl, memory))
        return;
    memory->known = nft_generation(nl, &memory->generation, &err) == 0 &&
                    nft_probe(nl, &memory->last, &found, &err) == 0 &&
                    found_is(&found, &memory->last);
}

void ruleset_excuse(struct ruleset_memory *memory, const struct ruleset_memory *other,
                    const struct ruleset_result *result)
{
    if (other->known && memory->generation + result->commits == other->generation)
        memory->generation = other->generation;
}

int ruleset_sync_table(struct netlink *nl, const char *table,
                       void (*build)(struct nft_batch *b, const void *plan), const void *plan,
                       struct ruleset_memory *memory, struct ruleset_result *ret, struct err *err)
{
    cleanup_nft_batch struct nft_batch b;
    struct err first;
    *ret = (struct ruleset_result){0};
    nft_batch_init(&b, table);
    bool known = is_untouched(nl, memory);
    if (known) {
        b.known = &memory->last;
        build(&b, plan);
        if (nft_can_update(&memory->last, &b)) {
            if (update(nl, memory, &b, ret, &first) == 0)
                return 0;
            known = false;
        }
        nft_batch_release(&b);
        nft_batch_init(&b, table);
    }
    build(&b, plan);
    int rc = replace(nl, memory, &b, ret, err);
    ret->replaced = ret->changed && !known;
    return rc;
}

static void build_main(struct nft_batch *b, const void *plan)
{
    ruleset_build(b, plan);
}

int ruleset_sync(struct netlink *nl, const struct netplan *plan, struct ruleset_memory *memory,
                 struct ruleset_result *ret, struct err *err)
{
    return ruleset_sync_table(nl, RULESET_TABLE, build_main, plan, memory, ret, err);
}
