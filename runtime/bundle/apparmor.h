/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apparmor - Wherry's two AppArmor profiles, and which profile a container gets.
 *
 * The choice is made at each start and written to the container's OCI bundle. Commands and health
 * checks take it from there, so they always have the profile of the container that they run in.
 *
 * Each profile is loaded when a container first needs it. It belongs to the machine, and all
 * runtimes there share it. Any thread may call these functions, which block.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_APPARMOR_H
#define WHERRY_RUNTIME_BUNDLE_APPARMOR_H

#include "base/container/apparmor_name.h"

#define APPARMOR_PERMISSIVE "wherry-permissive"

struct container_spec;
struct err;
struct runtime;

/* What the choice of a profile depends on, besides the container. */
struct apparmor_host {
    bool enabled;
    bool has_docker_profile; /* "docker-default" is loaded */
    bool has_own_seccomp;    /* the node has replaced the built-in seccomp filter */
    bool isolates;           /* the OCI runtime gives the container a kernel of its own */
};

/* Return the profile for @spec, or NULL for none. A profile that @spec names wins. Otherwise the
 * result is the default profile, or the permissive one if the container was granted something that
 * the default would deny, such as mounting. A privileged container gets none. The result is
 * borrowed from @spec or static. Pure. */
const char *apparmor_choose(const struct container_spec *spec, const struct apparmor_host *host);

/* Set *@ret_profile as apparmor_choose() does for this machine, and load the profile if it is one
 * of Wherry's. If that cannot be loaded, the container gets no profile. But if @spec asked for it
 * by name, the error of apparmor_load() is returned. */
int apparmor_prepare(const struct runtime *rt, const struct container_spec *spec, bool isolates,
                     const char **ret_profile, struct err *err);

/* Call this before running a command in container @id. It loads the container's profile again if
 * that is one of Wherry's and somebody has unloaded it. */
int apparmor_prepare_exec(const struct runtime *rt, const char *id, struct err *err);

/* Return the profile with which container @id was last started, or APPARMOR_UNCONFINED. It is ""
 * without AppArmor, and before the first start since the boot. The caller frees it. */
char *apparmor_profile_of(const struct runtime *rt, const char *id);

/* Return true if the kernel runs AppArmor. */
bool apparmor_is_enabled(void);

/* Return true if the kernel's list of profiles can be read, and has none called @name. */
bool apparmor_lacks_profile(const char *name);

/* Load the default profile, unless this process has done so and it is still loaded. The error says
 * why that is not possible, and what to do about it. */
int apparmor_load(struct err *err);

/* Unload each of Wherry's profiles, unless a process still has it. */
int apparmor_unload(struct err *err);

#endif
