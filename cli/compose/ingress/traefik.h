/* SPDX-License-Identifier: Apache-2.0 */
/*
 * traefik - routes from the labels that Traefik v2 and v3 read from Docker and Swarm.
 *
 * They count only in a file that says "x-wherry: {traefik-labels: true}": a stack that runs its own
 * proxy keeps them as plain labels. Each label is then honoured, or refused with what to write
 * instead. As in Traefik, keys have no case, and a middleware may be defined on any service.
 */
#ifndef WHERRY_CLI_COMPOSE_INGRESS_TRAEFIK_H
#define WHERRY_CLI_COMPOSE_INGRESS_TRAEFIK_H

#include "cli/compose/ingress/compose_ingress.h"

#define ROUTERS  "traefik.http.routers."
#define SERVICES "traefik.http.services."

/* One host and path that a rule matches. */
struct traefik_match {
    char host[256], path[256];
    bool exact;
};

struct traefik_matches {
    struct traefik_match *items;
    size_t n;
};

/* A label, and the service that has it. */
struct traefik_label {
    const struct compose_draft *draft;
    const char *key, *value; /* NULL: there is no such label */
};

/* Give the services the routes that their labels describe. */
void traefik_read(struct reader *r);

/* Warn that the Traefik labels of the file are ignored, unless it has a proxy or routes of its
 * own. */
void traefik_mention(struct reader *r);

/* Parse a router's rule into the zeroed @matches. Free its items, also after a failure. */
int traefik_rule_parse(const char *rule, struct traefik_matches *matches, struct err *err);

/* Apply the middlewares that @list names to @route, which has its host and path. Returns true when
 * one of them redirects to https. */
bool traefik_middlewares(struct reader *r, struct traefik_label list, struct route_spec *route);

/* Label @i of @draft. */
struct traefik_label traefik_label_at(const struct compose_draft *draft, size_t i);

/* Where @label is written; at the service's name if its key comes from a variable or a file. */
const struct yaml *traefik_place(const struct reader *r, struct traefik_label label);

/* Refuse @label if it is Traefik's and cannot be honoured. Middlewares are checked when used. */
void traefik_check(struct reader *r, struct traefik_label label);

/* The first label of @draft whose key matches the formatted pattern (fnmatch(3)). */
struct traefik_label traefik_find(const struct compose_draft *draft, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Report an error where @label is written. */
void traefik_refuse(struct reader *r, struct traefik_label label, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* True when @label is there and says anything but false. */
bool traefik_is_on(struct traefik_label label);

/* Return the next item of the list *@rest, without "@docker" or "@swarm", and advance *@rest.
 * Commas and blanks separate items, and the list is cut up in place. Returns NULL at its end. */
char *traefik_next(char **rest);

#endif
