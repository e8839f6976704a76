/* SPDX-License-Identifier: Apache-2.0 */
/*
 * outage - the faults that take a node from its cluster, and what they permit.
 *
 * An outage permits only what the manual says about a node that is lost for so long. Outages that
 * overlap may cost the cluster its leader, and then each counts as one without an end.
 */
#ifndef WHERRY_TESTS_SIM_SYSTEM_OUTAGE_H
#define WHERRY_TESTS_SIM_SYSTEM_OUTAGE_H

#include "story.h"

/* The fault of @step begins, or has ended. Steps without the effect OUTAGE are ignored. */
void outage_begin(const struct step *step);
void outage_end(const struct step *step);

/* Extend the permits of all outages to the services that have been written since they began. */
void outage_renew_permits(void);

/* A person has told the cluster not to wait for @machine. */
void outage_give_up(int machine);

/* Return true if @machine, which may be ANY, has an outage or has only just come back. */
bool outage_is_on(int machine);

/* Return @machine, or the next one without an outage if there is such a one. */
int outage_avoid(int machine);

#endif
