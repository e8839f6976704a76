# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# phpMyAdmin with MariaDB, whose data is only in the volume that its image declares.

prepare() { cp "$(published docker-library/docs@c4a9ba414 phpmyadmin/compose.yaml)" .; }

log_in() {
    rm -f "$project.cookies"
    browse '8080/index.php?route=/' -o /dev/null -d "token=$(form_token 8080/)&server=1&pma_servername=db&pma_username=root&pma_password=notSecureChangeMe"
}

run_sql() { browse '8080/index.php?route=/import' -d "token=$(form_token 8080/)&ajax_request=true" --data-urlencode "sql_query=$1"; }

# The page repeats queries, so none of them has the whole text.
write() { log_in && prints '"success":true' run_sql "create database db$1; create table db$1.content as select concat('text ', $1) as line"; }
has() { log_in && prints "text $1" run_sql "select * from db$1.content"; }
