/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parse the rule of a Traefik router into the hosts and paths that it matches. The grammar is:
 *
 *     either = both {"||" both}
 *     both   = term {"&&" term}
 *     term   = "(" either ")" | NAME(`a`, …)
 */
#include "cli/compose/ingress/traefik.h"

#include "base/base.h"
#include "store/network/route.h"

#include <ctype.h>
#include <strings.h>

enum {
    DEPTH_MAX = 8,
};

struct parser {
    const char *at;
    int depth;
    struct err *err;
};

static bool take(struct parser *p, const char *token)
{
    p->at += strspn(p->at, " \t\r\n");
    if (strncasecmp(p->at, token, strlen(token)) != 0)
        return false;
    p->at += strlen(token);
    return true;
}

static int refuse(const struct parser *p)
{
    return err_set(p->err, ERR_INVALID,
                   "cannot parse the rule at '%.40s': only Host, Path and PathPrefix, joined by && "
                   "and ||, are supported; for subdomains, use Host(`*.example.com`)",
                   p->at);
}

static int add(struct parser *p, struct traefik_matches *to, const struct traefik_match *match)
{
    if (to->n == ROUTES_MAX)
        return err_set(p->err, ERR_INVALID, "too many addresses in the rule (limit %d)",
                       ROUTES_MAX);
    ARRAY_ADD(to->items, to->n) = *match;
    return 0;
}

static int parse_either(struct parser *p, struct traefik_matches *to);

static int parse_term(struct parser *p, struct traefik_matches *to)
{
    if (p->depth < DEPTH_MAX && take(p, "(")) {
        p->depth++;
        int rv = parse_either(p, to);
        p->depth--;
        return rv < 0 || take(p, ")") ? rv : refuse(p);
    }
    bool host = take(p, "Host(") || take(p, "HostHeader(");
    bool exact = !host && take(p, "Path(");
    if (!host && !exact && !take(p, "PathPrefix("))
        return refuse(p);
    do {
        struct traefik_match match = {.exact = exact};
        const char *end = take(p, "`") || take(p, "\"") ? strchr(p->at, p->at[-1]) : NULL;
        if (!end || end == p->at || (size_t)(end - p->at) >= sizeof(match.host))
            return refuse(p);
        memcpy(host ? match.host : match.path, p->at, (size_t)(end - p->at));
        p->at = end + 1;
        if (add(p, to, &match) < 0)
            return ERR_INVALID;
    } while (take(p, ","));
    return take(p, ")") ? 0 : refuse(p);
}

/* Each of @left with each of @right. */
static int combine(struct parser *p, const struct traefik_matches *left,
                   const struct traefik_matches *right, struct traefik_matches *to)
{
    for (size_t i = 0; i < left->n; i++)
        for (size_t k = 0; k < right->n; k++) {
            const struct traefik_match *a = &left->items[i], *b = &right->items[k];
            if ((*a->host && *b->host) || (*a->path && *b->path))
                return err_set(p->err, ERR_INVALID,
                               "&& can only join one Host and one path; use ||");
            struct traefik_match match = *a->path ? *a : *b;
            str_fill(match.host, sizeof(match.host), *a->host ? a->host : b->host);
            if (add(p, to, &match) < 0)
                return ERR_INVALID;
        }
    return 0;
}

static int parse_both(struct parser *p, struct traefik_matches *to)
{
    struct traefik_matches left = {0};
    int rv = parse_term(p, &left);
    while (rv == 0 && take(p, "&&")) {
        struct traefik_matches right = {0}, both = {0};
        rv = parse_term(p, &right);
        if (rv == 0)
            rv = combine(p, &left, &right, &both);
        free(left.items);
        free(right.items);
        left = both;
    }
    for (size_t i = 0; i < left.n && rv == 0; i++)
        rv = add(p, to, &left.items[i]);
    free(left.items);
    return rv;
}

static int parse_either(struct parser *p, struct traefik_matches *to)
{
    int rv = parse_both(p, to);
    while (rv == 0 && take(p, "||"))
        rv = parse_both(p, to);
    return rv;
}

int traefik_rule_parse(const char *rule, struct traefik_matches *matches, struct err *err)
{
    struct parser p = {.at = rule, .err = err};
    if (parse_either(&p, matches) < 0)
        return ERR_INVALID;
    if (*p.at)
        return refuse(&p);
    for (size_t i = 0; i < matches->n; i++) {
        struct traefik_match *match = &matches->items[i];
        if (!*match->host)
            return err_set(
                err, ERR_INVALID,
                "requires a host for %.60s, as in Host(`shop.example.com`) && PathPrefix(`/api`)",
                match->path);
        for (char *c = match->host; *c; c++)
            *c = (char)tolower((unsigned char)*c);
        if (str_ends(match->path, "/"))
            match->path[strlen(match->path) - 1] = '\0';
    }
    return 0;
}
