#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The first start creates the database from MARIADB_ROOT_PASSWORD, MARIADB_DATABASE, MARIADB_USER and
# MARIADB_PASSWORD (passwords also as _FILE), on a server that only has a socket.
set -euo pipefail
[[ $1 != -* ]] || set -- mariadbd "$@"
[ "$1" = mariadbd ] || exec "$@"

for variable in MARIADB_ROOT_PASSWORD MARIADB_PASSWORD; do
    file=${variable}_FILE
    [ -z "${!file:-}" ] || export "$variable=$(<"${!file}")"
    unset "$file"
done
if [ "$(id -u)" = 0 ]; then
    find /var/lib/mysql /run/mysqld ! -user mysql -exec chown mysql: {} +
    exec setpriv --reuid=mysql --regid=mysql --init-groups "$0" "$@"
fi

if [ ! -d /var/lib/mysql/mysql ]; then
    : "${MARIADB_ROOT_PASSWORD:?the database is not initialized, and no password is set}"
    mariadb-install-db --auth-root-authentication-method=normal --skip-test-db --skip-name-resolve
    "$@" --skip-networking &
    until mariadb -uroot -e 'SELECT 1' >/dev/null 2>&1; do
        kill -0 $!
        sleep 1
    done
    password="$RANDOM%*\$$RANDOM"
    printf '%s\n' '[mariadb-client]' user=healthcheck "password=$password" >/var/lib/mysql/.my-healthcheck.cnf
    mariadb -uroot <<SQL
CREATE DATABASE \`$MARIADB_DATABASE\`;
GRANT ALL ON \`$MARIADB_DATABASE\`.* TO '$MARIADB_USER'@'%' IDENTIFIED BY '$MARIADB_PASSWORD';
CREATE USER healthcheck@'127.0.0.1' IDENTIFIED BY '$password';
DROP USER IF EXISTS root@'127.0.0.1', root@'::1';
ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
SQL
    kill $!
    wait $!
fi
exec "$@"
