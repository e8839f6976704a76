# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # guide.sh sets host, and lib.sh the rest
#
# Steps for docs/operate/backups.md. See tests/e2e/cli/guide.sh.

# shellcheck source=tests/e2e/lib/offsite/lib.sh
. "$top/tests/e2e/lib/offsite/lib.sh"

on_backup_server() { nsenter -t "$(pgrep -P "$(daemon_pid "$(offsite_host sftp)")")" -m "$@"; }

# An SFTP server at 192.0.2.202, where the user 'backup' may write to /srv/backups.
backup_server() { offsite_start sftp && on_backup_server mount --bind "$(offsite_store sftp)" /srv; }

# It accepts the key that the cluster has generated.
authorize_backup_key() {
    laptop backup target set "sftp:backup@$PREFIX.202:/srv/backups/home" 2>&1 | grep '^ssh-ed25519 ' | on_backup_server tee -a /run/keys
}
