/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/os/kit.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/system.h"
#include "cli/machine/script.h"

#include <unistd.h>

/* deploy/package.mk makes the archive. */
#ifdef OS_KIT
static_assert(EMBEDDED_SUM >= 0, "makes the preprocessed source change with the files");
__asm__(".pushsection " SYSTEM_CONSTANTS "\nos_kit: .incbin \"" OS_KIT "\"\n1:\n"
        ".balign 4\nos_kit_bytes: .int 1b - os_kit\n.popsection");
#endif
extern const char os_kit[] __asm__("os_kit") __attribute__((visibility("hidden")));
extern const uint32_t os_kit_bytes __asm__("os_kit_bytes") __attribute__((visibility("hidden")));

static bool is_installed(const char *program, const char *search)
{
    cleanup_free char *directories = str_copy(search);
    for (char *rest = directories; rest;) {
        cleanup_free char *path = str_printf("%s/%s", strsep(&rest, ":"), program);
        if (access(path, X_OK) == 0)
            return true;
    }
    return false;
}

int kit_require(const struct kit_tool *tools, struct err *err)
{
    cleanup_buf struct buf missing = BUF_INIT;
    const char *path = getenv("PATH");
    cleanup_free char *search = str_printf("%s:/usr/sbin:/sbin", path ? path : "/usr/bin:/bin");
    setenv("PATH", search, 1);
    for (const struct kit_tool *tool = tools; tool->program; tool++)
        if (!is_installed(tool->program, search))
            buf_printf(&missing, " %s", tool->package);
    if (missing.len == 0)
        return 0;
    return err_set(err, ERR_NOTFOUND, "required tools are missing: run 'sudo apt install%s'",
                   missing.data);
}

int kit_unpack(struct scratch *scratch, struct err *err)
{
    if (scratch_init(scratch, err) < 0)
        return err->code;
    cleanup_free char *directory = str_printf("%s/kit", scratch->path);
    cleanup_subprocess struct subprocess tar = {.argv = LIST("tar", "-C", directory, "-xpof", "-")};
    cleanup_buf struct buf notes = BUF_INIT;
    buf_append(&tar.input, os_kit, os_kit_bytes);
    if (file_mkdirs(directory, 0755, err) < 0 || subprocess_run(&tar, err) < 0 ||
        script_outcome(&tar, &notes, err) < 0)
        return err_wrap(err, "unpack the image's scripts");
    return 0;
}
