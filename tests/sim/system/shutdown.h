/* SPDX-License-Identifier: Apache-2.0 */
/* shutdown - what systemd does when a machine is powered off or rebooted. */
#ifndef WHERRY_TESTS_SIM_SYSTEM_SHUTDOWN_H
#define WHERRY_TESTS_SIM_SYSTEM_SHUTDOWN_H

/* Tell the daemon of @machine to stop, because the machine shuts down. */
void machine_begin_shutdown(int machine);

/* Return true if the shutdown of @machine has begun, and has not finished. */
bool machine_is_in_shutdown(int machine);

/* Wait for that daemon to exit, and then cut the power. Returns how many containers still ran. */
int machine_finish_shutdown(int machine);

#endif
