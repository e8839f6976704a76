# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # lib.sh sets the variables
#
# The step of docs/guides/templates.md.

# own_catalog: the laptop's default catalog is that of the tests, and the registry has the images of its WordPress.
own_catalog() {
    local image
    "$top/tests/e2e/lib/apps/images.sh" "$images/apps" mariadb wordpress || return 1
    for image in mariadb:11 wordpress:6; do
        skopeo copy -q --dest-tls-verify=false "oci-archive:$images/apps/${image%:*}.tar" \
            "docker://$PREFIX.254:5000/library/$image" || return 1
    done
    cp -r "$top/tests/fixtures/catalog" "$home/.catalog" && mkdir -p "$home/.config/wherry" &&
        printf '[template %s]\ncatalog = /root/.catalog\n' search new >>"$home/.config/wherry/config"
}
