/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apparmor_name - the names of AppArmor profiles that Wherry treats specially. Pure functions.
 */
#ifndef WHERRY_BASE_CONTAINER_APPARMOR_NAME_H
#define WHERRY_BASE_CONTAINER_APPARMOR_NAME_H

#include "base/mem.h"

#define APPARMOR_DEFAULT    "wherry-default"
#define APPARMOR_DOCKER     "docker-default"
#define APPARMOR_UNCONFINED "unconfined"

/* Return true if the profile @name is the default of Wherry or of Docker. */
static inline bool apparmor_name_is_default(const char *name)
{
    return str_equal(name, APPARMOR_DEFAULT) || str_equal(name, APPARMOR_DOCKER);
}

#endif
