/* SPDX-License-Identifier: Apache-2.0 */
/*
 * one_off - the job that `wherry run SERVICE` adds to the service's stack. No file names it, but
 * it is no leftover of one until it has ended.
 *
 * A label marks it, because nodes of every release can store that. Below feature level 12, applying
 * a change must not depend on the label, which older nodes do not understand.
 */
#ifndef WHERRY_STORE_SPEC_ONE_OFF_H
#define WHERRY_STORE_SPEC_ONE_OFF_H

#include "store/model.h"

#define ONE_OFF_LABEL "wherry.one-off" /* its value is the service that the job is modelled on */

/* Return true if @spec is that of such a job. */
static inline bool one_off_applies(const struct spec *spec)
{
    return spec->mode == MODE_REPLICATED_JOB &&
           pair_get(spec->labels, spec->labels_n, ONE_OFF_LABEL);
}

#endif
