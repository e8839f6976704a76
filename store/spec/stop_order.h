/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stop_order - decide the order in which services stop. As in Compose, each service stops before
 * the services that it depends on, because an application may need its database to shut down
 * cleanly.
 *
 * The scheduler applies this to services (scheduler/rollout/stop_order.h). A node applies it to the
 * tasks that it stops without a leader (node/task/gates/stop_order_gate.c). Pure.
 */
#ifndef WHERRY_STORE_SPEC_STOP_ORDER_H
#define WHERRY_STORE_SPEC_STOP_ORDER_H

#include "store/spec/needs.h"

/* Return true if a service of @stack with @spec stops before the service @other_stack.@other_name.
 * That is the case if the other service is in @needs, or if @spec joins the other service's
 * namespaces without being its sidecar. */
bool stop_order_is_before(const struct spec *spec, const struct needs *needs, const char *stack,
                          const char *other_stack, const char *other_name);

/* Return true if item @first is still stopping, and item @then must run until it has exited. */
typedef bool (*stops_before_cb)(const void *items, size_t first, size_t then);

/* Return true if item number @own of the @n @items (services or tasks) has to wait until another
 * item has stopped. Items that depend on each other in a cycle do not wait for each other. Specs of
 * different revisions can form such a cycle. */
bool stop_order_must_wait(const void *items, size_t n, size_t own, stops_before_cb stops_before);

#endif
