/* SPDX-License-Identifier: Apache-2.0 */
/*
 * resolvers - who is asked for names that the cluster does not know.
 *
 * The servers that the asker's service names (dns:), else those of this machine's resolv.conf(5). A
 * container asks us only, so its service's names go on working whichever they are. They may have
 * addresses of either family, those of one link with its name: "fe80::1%eth0". Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_RESOLVERS_H
#define WHERRY_NODE_NETWORK_DNS_RESOLVERS_H

#include <netinet/in.h>
#include <stddef.h>

struct agent_view;
struct daemon;

enum {
    SEARCH_DOMAINS_MAX = 8,
    SEARCH_DOMAIN_BYTES = 254,
};

struct search_list {
    char domains[SEARCH_DOMAINS_MAX][SEARCH_DOMAIN_BYTES]; /* without the last dot */
    size_t n;
};

/* Fill @out with at most @max servers for the container that has address @asker, or for any other
 * asker, and return how many. */
size_t resolvers_for(const struct daemon *d, struct in_addr asker, struct sockaddr_storage *out,
                     size_t max);

/* The search domains of this node, for the container that has address @asker; none if its service
 * has dns_search. */
void resolvers_search_for(const struct daemon *d, struct in_addr asker, struct search_list *ret);

/* The domains of the last "search" or "domain" line of the resolv.conf in @text, which is changed.
 */
void resolvers_search_of_text(char *text, struct search_list *ret);

/* The servers that the service of the agent with address @asker names; 0: none. */
size_t resolvers_of_agents(const struct agent_view *agents, struct in_addr asker,
                           struct sockaddr_storage *out, size_t max);

/* The servers of the resolv.conf in @text, which is changed. */
size_t resolvers_of_text(char *text, struct sockaddr_storage *out, size_t max);

#endif
