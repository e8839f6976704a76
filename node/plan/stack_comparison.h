/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_comparison - the services of a stack before and after a deploy, for the checks that compare
 * what their containers get (dangers.h).
 *
 * Pure functions; any thread that owns the states.
 */
#ifndef WHERRY_NODE_PLAN_STACK_COMPARISON_H
#define WHERRY_NODE_PLAN_STACK_COMPARISON_H

#include "cluster/api/api.h"
#include "store/store.h"

struct plan_facts;

/* The cluster's state, and a copy of it with the deploy applied. */
struct plan_states {
    struct store *before;
    struct store *after;
};

/* The services of a stack that are not being removed, sorted by ID. */
struct stack_services {
    struct service *list;
    size_t n;
};

#define FOR_EACH_IN_STACK(s, services)                                                             \
    for (const struct service *s = (services)->list; s && s < (services)->list + (services)->n; s++)

/* Return the services of @stack in @store. There are none if the stack does not exist. */
struct stack_services stack_services_read(struct store *store, const char *stack);

/* Return the one of @services that is called @name, or NULL. */
const struct service *stack_services_find(const struct stack_services *services, const char *name);

/* Free what @services holds. */
void stack_services_release(struct stack_services *services);
#define cleanup_stack_services __attribute__((cleanup(stack_services_release)))

struct stack_comparison {
    const struct plan_states *states;
    const struct plan_facts *facts; /* what nodes and registries have said, or NULL */
    const char *stack;
    struct stack_services before, after;
    struct plan_reply *plan; /* gets the findings */
};

/* Return the comparison of @stack in @states. It borrows all arguments. */
struct stack_comparison stack_comparison_read(const struct plan_states *states,
                                              const struct plan_facts *facts, const char *stack,
                                              struct plan_reply *plan);

/* Return what the deploy makes of @old, or NULL. That is the service of the same name. If there is
 * none, it is a new service with the same image, because @old was then probably renamed. */
const struct service *stack_comparison_successor(const struct stack_comparison *c,
                                                 const struct service *old);

/* Add a finding about @service. Its message is "STACK.SERVICE" and then the formatted text. */
void stack_comparison_report(const struct stack_comparison *c, enum deploy_level level, int reason,
                             const struct service *service, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));

/* Free what @c holds. */
void stack_comparison_release(struct stack_comparison *c);
#define cleanup_stack_comparison __attribute__((cleanup(stack_comparison_release)))

/* Return true if @name is one of the @n @names. */
bool names_include(char *const *names, size_t n, const char *name);

/* Return the value of the variable @name in spec->environment, or NULL. The result is borrowed. */
const char *spec_variable_value(const struct spec *spec, const char *name);

/* Return true if the containers of @a and @b have the same image. */
bool spec_has_same_image(const struct spec *a, const struct spec *b);

/* Return true if a variable, the command or the working directory of @spec names @path, or a path
 * below it. */
bool spec_mentions_path(const struct spec *spec, const char *path);

#endif
