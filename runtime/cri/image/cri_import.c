/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/image/cri_import.h"

#include "base/base.h"
#include "runtime/cri/grpc/grpc_client.h"
#include "runtime/cri/image/cri_image.h"

#include <errno.h>

static int import(const char *socket_path, const char *archive, struct err *err)
{
    cleanup_arena struct arena arena = {0};
    cleanup_buf struct buf request = BUF_INIT;
    cleanup_buf struct buf response = BUF_INIT;
    if (str_equal(archive, "-"))
        return err_set(err, ERR_INVALID, "cannot import from a pipe: save the archive to a file");
    cleanup_free char *path = realpath(archive, NULL);
    if (!path)
        return err_errno(err, errno, "import %s", archive);
    CRI(ImageSpec) *spec = CRI_NEW(&arena, ImageSpec);
    spec->image = path;
    cri_message_pack(&spec->base, &request);
    int rv = grpc_client_call(socket_path, CRI_IMPORT_PATH, &request, &response, err);
    if (rv < 0)
        return rv;
    const CRI(Image) *loaded =
        cri_message_unpack(&arena, CRI_DESCRIPTOR(Image), response.data, response.len, err);
    if (!loaded)
        return ERR_INVALID;
    for (size_t i = 0; i < loaded->n_repo_tags; i++)
        puts(loaded->repo_tags[i]);
    return 0;
}

int cri_import_command(const char *socket_path, char *const *archives, struct err *err)
{
    int rv = *archives ? 0 : err_set(err, ERR_INVALID, "usage: wherry-cri import ARCHIVE...");
    for (; rv == 0 && *archives; archives++)
        rv = import(socket_path, *archives, err);
    return rv;
}
