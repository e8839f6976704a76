#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Over TCP, so that the temporary server of the first start does not count.
exec mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf --protocol=tcp -h 127.0.0.1 -e 'SELECT 1' >/dev/null
