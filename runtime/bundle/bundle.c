/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/bundle/bundle.h"

#include "base/base.h"
#include "runtime/bundle/bundle_parts.h"
#include "runtime/bundle/capability.h"
#include "runtime/bundle/container_spec.h"
#include "runtime/bundle/device.h"
#include "runtime/bundle/machine.h"
#include "runtime/common/oci_json.h"
#include "runtime/common/systemd.h"
#include "runtime/image/image.h"

#define SECCOMP_PROGRAM "run.oci.seccomp_bpf_data"

json_t *bundle_strings(const char *const *strings, size_t n)
{
    json_t *array = json_array();
    for (size_t i = 0; i < n; i++)
        json_array_append_new(array, json_string(strings[i]));
    return array;
}

void bundle_append(json_t *array, char *const *strings, size_t n)
{
    for (size_t i = 0; i < n; i++)
        json_array_append_new(array, json_string(str_or_empty(strings[i])));
}

json_t *bundle_pairs(const struct pair *pairs, size_t n)
{
    json_t *object = json_object();
    for (size_t i = 0; i < n; i++)
        json_object_set_new(object, pairs[i].key, json_string(str_or_empty(pairs[i].value)));
    return object;
}

const char *bundle_working_dir(const struct container_spec *spec, const struct image *image)
{
    if (*str_or_empty(spec->working_dir))
        return spec->working_dir;
    return image->working_dir && image->working_dir[0] == '/' ? image->working_dir : "/";
}

static json_t *annotations_json(const struct bundle *b)
{
    const struct container_options *o = &b->spec->options;
    json_t *object = bundle_pairs(o->annotations, o->annotations_n);
    if (b->seccomp_program && !json_object_get(object, SECCOMP_PROGRAM))
        json_object_set_new(object, SECCOMP_PROGRAM, json_string(b->seccomp_program));
    if (systemd_is_scope(b->cgroup))
        json_object_set_new(object, SYSTEMD_SUBGROUP_ANNOTATION, json_string(""));
    cleanup_buf struct buf groups = BUF_INIT;
    for (size_t i = 0; b->devices && i < b->devices->groups_n; i++)
        buf_printf(&groups, "%s%u", i > 0 ? " " : "", (unsigned)b->devices->groups[i]);
    if (groups.len > 0)
        json_object_set_new(object, DEVICE_GROUPS_ANNOTATION, json_string(groups.data));
    return object;
}

int bundle_write(const struct bundle *b, struct buf *out, struct err *err)
{
    uint64_t capabilities;
    int rv = machine_check(b->machine, b->spec, err);
    if (rv == 0)
        rv = capability_set(b->spec, b->machine->capabilities, &capabilities, err);
    if (rv < 0)
        return rv;
    json_t *args = bundle_args(b);
    if (json_array_size(args) == 0) {
        json_decref(args);
        return err_set(err, ERR_INVALID,
                       "no command specified, and image %s has no default command",
                       str_or_empty(b->image->name));
    }
    cleanup_free char *root = options_have_userns(&b->spec->options)
                                  ? str_printf("%s/root", b->rootfs)
                                  : str_copy(b->rootfs);
    json_t *config =
        json_pack("{s:s, s:o, s:{s:s, s:b}, s:o, s:o}", "ociVersion", "1.0.0", "process",
                  bundle_process(b, args, capabilities), "root", "path", root, "readonly",
                  b->spec->read_only, "mounts", bundle_mounts(b), "linux", bundle_linux(b));
    if (config && *str_or_empty(b->spec->hostname) && !str_equal(b->spec->options.uts, "host"))
        json_object_set_new(config, "hostname", json_string(b->spec->hostname));
    json_auto_t *annotations = annotations_json(b);
    if (config && json_object_size(annotations) > 0)
        json_object_set(config, "annotations", annotations);
    if (config && b->devices)
        bundle_apply_cdi(config, b->devices->cdi);
    if (config)
        bundle_apply_guest(config, b->spec);
    cleanup_free char *text = oci_json_text(config);
    json_decref(config);
    if (!text)
        return err_set(err, ERR_INVALID, "image %s: config is not valid UTF-8",
                       str_or_empty(b->image->name));
    buf_puts(out, text);
    return 0;
}
