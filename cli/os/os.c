/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/os/os.h"

#include "cli/common/commands.h"

const struct command command_os = {
    .name = "os",
    .usage = "COMMAND",
    .summary = "build and manage an operating system image for nodes",
    .details = "The image is a read-only Debian with everything that a node needs. A machine that\n"
               "boots it joins the cluster by itself. To update such nodes, run\n"
               "'wherry machine upgrade --from DIR'.",
    .examples = "  sudo wherry machine os build -o os/\n"
                "  wherry machine os seed os/disk.img --name attic\n",
    .subcommands =
        (const struct command *const[]){
            &os_build,
            &os_base,
            &os_seed,
            &os_status,
            &os_rollback,
            &os_configure,
            &os_release,
            NULL,
        },
};
