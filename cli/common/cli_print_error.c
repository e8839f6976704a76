/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/cli_print_error.h"

#include "base/base.h"
#include "base/reason.h"
#include "cli/common/cli.h"

void cli_print_error(const struct cli *cli, const struct err *err)
{
    cli_warn("%s", err->msg);
    if ((cli->json && !cli->format) || str_equal(getenv("WHERRY_JSON_ERRORS"), "1")) {
        cleanup_buf struct buf line = BUF_INIT;
        err_put_json(err, &line);
        fputs(line.data, stderr);
    }
}
