#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The scripts of packages find this before the programs of the same names, with which they start and enable services.
case ${0##*/} in
deb-systemd-helper) real=/usr/bin/deb-systemd-helper enable=enable instead=update-state ;;
update-rc.d) real=/usr/sbin/update-rc.d enable=defaults instead=defaults-disabled ;;
*) exit 0 ;;
esac
# These record a new service as disabled, so that an upgrade does not enable it either. They leave an existing one as it is.
for word; do
    shift
    [ "$word" != "$enable" ] || word=$instead
    set -- "$@" "$word"
done
exec "$real" "$@"
