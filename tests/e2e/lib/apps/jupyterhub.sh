# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
#
# Images of JupyterHub from conda-forge, which unlike Debian has several versions of it. They lie on the base layer of
# images.sh, so run that first.

# jupyterhub_image VERSION: write apps/jupyterhub:VERSION to $images/apps/jupyterhub-VERSION.tar, unless that exists.
jupyterhub_image() (
    local out=$images/apps work
    [ ! -e "$out/jupyterhub-$1.tar" ] || return 0
    work=$(mktemp -d "$out/.work.XXXXXX") || return 1
    trap 'rm -rf "$work"' EXIT
    # shellcheck source=deploy/demo/pack.sh
    . "$top/deploy/demo/pack.sh"
    umask 022
    local prefix=$work/root/opt/conda
    micromamba create -q -y -p "$prefix" --always-copy --relocate-prefix /opt/conda -c conda-forge \
        python=3.12 "jupyterhub-base=$1" psycopg2 >&2 || return 1
    rm -rf "${prefix:?}"/{conda-meta,include,share/{doc,man,terminfo},lib/{*.a,libtcl*,libtk*,python3.12/{ensurepip,idlelib,site-packages/pip}}}
    # Otherwise every start would compile the modules again, because the layer has other times of modification.
    "$prefix/bin/python" -m compileall -qq -f -x '/tests?/' --invalidation-mode unchecked-hash "$prefix/lib/python3.12"
    tar_layer "$work/root" "$work/layer" &&
        REFERENCE=apps/jupyterhub:$1 pack "jupyterhub-$1" \
            '{"Cmd": ["jupyterhub"], "Env": ["PATH=/opt/conda/bin:/usr/bin", "LANG=C.UTF-8"], "WorkingDir": "/srv/jupyterhub"}' \
            "$out/layers/base.tar:zstd" "$work/layer:zstd" >/dev/null
)
