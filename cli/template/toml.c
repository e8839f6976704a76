/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/template/toml.h"

#include "base/base.h"
#include "base/os/process.h"

enum {
    TOML_TIMEOUT_MS = 60000,
    TOML_JSON_MAX = 8 << 20,
    TOML_STATUS_INVALID = 65,
};

/* Before Python 3.11, tomllib was the package tomli. The Python 3.9 of macOS has it inside pip. */
static const char toml_script[] =
    "import importlib, json, sys\n"
    "for name in 'tomllib', 'tomli', 'pip._vendor.tomli':\n"
    "    try:\n"
    "        toml = importlib.import_module(name)\n"
    "        break\n"
    "    except ImportError:\n"
    "        pass\n"
    "else:\n"
    "    sys.exit(1)\n"
    "try:\n"
    "    print(json.dumps(toml.loads(sys.stdin.buffer.read().decode()), default=str))\n"
    "except (ValueError, RecursionError) as error:\n"
    "    print(str(error).encode('ascii', 'replace').decode())\n"
    "    sys.exit(65)\n";

int toml_parse(const char *text, json_t **ret, struct err *err)
{
    cleanup_buf struct buf input = BUF_INIT;
    cleanup_buf struct buf out = BUF_INIT;
    buf_puts(&input, text);
    /* With -I it imports nothing from the working directory, which may be a catalog. */
    const struct process python = {
        .argv = (const char *[]){"python3", "-I", "-c", toml_script, NULL}, .foreground = true};
    const int status = process_communicate(
        &python, &(struct process_io){.input = &input, .out = &out, .max_bytes = TOML_JSON_MAX},
        &(struct process_limits){.timeout_ms = TOML_TIMEOUT_MS}, err);
    const char *printed = str_or_empty(out.data);
    if (status == TOML_STATUS_INVALID)
        return err_set(err, ERR_INVALID, "invalid TOML: %.*s", (int)strcspn(printed, "\n"),
                       printed);
    if (status > 0 || status == ERR_NOTFOUND)
        return err_set(err, ERR_UNSUPPORTED,
                       "reading TOML requires python3, version 3.11 or later: install it");
    if (status < 0)
        return err_wrap(err, "python3");
    json_t *root = json_loads(printed, 0, NULL);
    if (!root)
        return err_set(err, ERR_INVALID,
                       "the TOML file has a NUL character, or a value that is too large");
    *ret = root;
    return 0;
}
