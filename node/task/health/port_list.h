/* SPDX-License-Identifier: Apache-2.0 */
/*
 * port_list - a set of ports as text, such as "53/udp 80/tcp 7000-7010/tcp". NULL is the empty
 * list. Pure.
 */
#ifndef WHERRY_NODE_TASK_HEALTH_PORT_LIST_H
#define WHERRY_NODE_TASK_HEALTH_PORT_LIST_H

#include <stdint.h>

struct buf;

/* Add @port to @list. Returns false if it was there already, or if the list is full. */
bool port_list_add(struct buf *list, int64_t port, bool udp);

/* Add a port or a range that is written as in EXPOSE, unless @list is full. */
void port_list_add_text(struct buf *list, const char *text);

/* Return true if @list has @port. */
bool port_list_has(const char *list, int64_t port, bool udp);

/* Return true if @list has every port of @part, which has no ranges. */
bool port_list_covers(const char *list, const char *part);

#endif
