/* SPDX-License-Identifier: Apache-2.0 */
/*
 * write_rule - may this task write its datasets on its node now?
 *
 * It may if its node has the current copy of each dataset (datasets.h), and no other task
 * writes to one of them unless a deployed file has named both. The store asks when it creates or
 * releases a task, the scheduler for each task, a node before each start, and status for what runs.
 */
#ifndef WHERRY_STORE_STORAGE_WRITE_RULE_H
#define WHERRY_STORE_STORAGE_WRITE_RULE_H

#include "store/storage/datasets.h"
#include "store/storage/storage.h"

enum {
    WRITE_RULE_LEVEL = 12, /* from which the store applies the rule to the release of a task */
};

/* Why a task may not write. If several apply, the highest value is the answer. */
enum write_refusal {
    WRITE_ALLOWED,
    WRITE_OTHER_SERVICE, /* storage passes between two services, and the other still writes */
    WRITE_PREDECESSOR,   /* another task of its slot may still write to the slot's volumes */
    WRITE_HELD,          /* a volume switches to its other copy, or is converted */
    WRITE_NOT_HOME,      /* the data is on another node */
};

/* A task with what it runs. All pointers are borrowed. */
struct write_claim {
    const struct task *task;
    const struct spec *spec;
    const struct service *service;
    /* These include the service's earlier revisions. Only a question with @others needs them. */
    const struct revision *revisions;
    size_t revisions_n;
};

struct write_answer {
    enum write_refusal refusal;
    bool is_replicated; /* the dataset is a volume with two copies */
    char cause[200];    /* such as "volume shop_db is on another node" */
};

/* Answer the question for @claim. @others are the tasks that may be running, as far as the caller
 * is concerned with them. Pure. */
struct write_answer write_rule_ask(const struct data_index *index, const struct write_claim *claim,
                                   const struct write_claim *others, size_t others_n);

/* Like write_rule_ask(), with the rows that @store has for the datasets of @claim. */
struct write_answer write_rule_ask_store(struct store *store, const struct write_claim *claim,
                                         const struct write_claim *others, size_t others_n);

/* The part of the rule about a task of another service. Returns true if @claim may not write while
 * @other may be running. Pure. */
bool write_rule_follows(const struct data_index *index, const struct write_claim *claim,
                        const struct write_claim *other);

/* Return true if a deploy has given storage of the idle @service to the service @name of its
 * stack. Pure. */
bool write_rule_is_heir(const struct service *service, const char *name);

/* The part of the rule about one named @volume, for a writer on @node_id. Pure. */
enum write_refusal write_rule_of_volume(const struct volume *volume, int64_t node_id);

/* The part of the rule about a task that is to end, but has requests to answer first. Returns true
 * if it may not start for them, because one of the @n @tasks of its service has taken its slot on
 * another node. Pure. */
bool write_rule_is_superseded(const struct task *task, const struct spec *spec,
                              const struct task *tasks, size_t n);

/* Return a finder for the volumes of @store, or for those of @index. */
struct volume_finder volume_finder_of(struct store *store);
struct volume_finder volume_finder_of_index(const struct data_index *index);

#endif
