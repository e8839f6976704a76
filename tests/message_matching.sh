#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Fails when product code decides by the text of a message instead of its reason (base/reason.h).
cd "$(dirname "$0")/.." || exit 2

# What may be matched all the same: a file | part of the call ("*" for any) | why.
allowed() {
    cat <<'END'
base/legacy_reason.c                      | *                 | the frozen texts of 0.8.0 and 0.9.0
cli/common/advice.c                       | 'wherry           | whether a message already names a command
cli/common/image_transfer.c               | upload            | an upload's id, not wording
cli/kube/kube_report.c                    | *                 | Compose keys, replaced in the text; nothing is decided
cli/service/rollout.c                     | t->image          | an image's name, not wording
cli/service/rollout.c                     | ": "              | the separator of a line that this file made
cli/service/rollout.c                     | why_of            | whether a line has changed
store/model.c                             | CAUSE_            | a stored value, which is never reworded
store/apply/deploy/rollback.c             | CAUSE_            | a stored value, which is never reworded
scheduler/rollout/supervise.c             | PAUSED_UNTIL_     | a stored value, which is never reworded
node/plan/pins.c                          | err->msg          | an image's name, and the separator of err_wrap()
node/task/secret_mask.c                   | " ... "           | the gap that str_shorten() leaves
node/monitor/status/diagnose.c            | "cut off"         | a role: a JSON value
node/frontend/ui/app/screens/plan.jsx     | compose\.yaml     | a position, as FILE:LINE
node/frontend/ui/app/screens/plan.jsx     | detail.split      | a list of field names
runtime/cri/image/pull.c                  | advice            | advice for another program; tests/e2e/cri/images.sh checks each
cli/compose/yaml/text_encoding.c          | habits            | output of libfyaml
cli/machine/ssh.c                         | said              | output of ssh
cli/git/git_fetch.c                       | *                 | output of git and ssh
runtime/builder/build_output.c            | *                 | output of buildah
runtime/net/probe/rule_text.c             | table inet        | output of nft
runtime/restic/restic_damage.c            | *                 | output of restic
runtime/restic/restic_errors.c            | *                 | output of restic and ssh
runtime/restic/restic_backup.c            | no such file      | output of restic
runtime/database/sqlite_helper.c          | *                 | output of SQLite
store/offsite/offsite_database.c          | appendonly        | an option of Redis
node/network/acme/lego.c                  | said              | output of lego
node/backup/offsite/dump_load.c           | *                 | output of psql
node/backup/state/offsite_state.c         | wherry key        | a file format
runtime/container/lifecycle/shim_answer.c | output            | output of crun and runc
runtime/image_helper/registry/http.c      | wrong version     | output of OpenSSL
cluster/pki/identity.c                    | wherry member 1   | a file format
store/db/sql.c                            | CREATE INDEX      | SQL
cli/machine/cluster_file.c                | BEGIN CERTIFICATE | PEM
cli/resource/registry.c                   | BEGIN CERTIFICATE | PEM
node/network/acme/acme_settings.c         | PRIVATE KEY       | PEM
node/network/acme/parse_x509_chain.c      | BEGIN CERTIFICATE | PEM
node/monitor/notify/notification.c        | BEGIN CERTIFICATE | PEM
node/frontend/oci_registry/oci.c          | POST PUT PATCH    | HTTP methods
END
}

# Print each call in the given files that searches a message, or compares anything with a phrase.
find_matches() {
    ALLOWED=$(allowed) perl -0777 -ne '
        BEGIN { @allowed = map { [split /\s*\|\s*/] } split /\n/, $ENV{ALLOWED} }
        sub found {
            my ($call, $at) = @_;
            $call =~ s/\s+/ /g;
            return if grep { $_->[0] eq $ARGV && ($_->[1] eq "*" || index($call, $_->[1]) >= 0) } @allowed;
            printf "%s:%d: %s\n", $ARGV, 1 + (substr($_, 0, $at) =~ tr/\n//), $call;
        }
        my $message = qr/(?:\.|->)(?:msg|line|silence)\b|(?:\b|_)(?:message|problem|advice|cause|ailment|last_words)\b|\b(?:f|finding|a|alert|e|event)->text\b/;
        if ($ARGV =~ /\.jsx?$/) {
            found($&, $-[0]) while /^.*(?:\b(?:message|cause|advice|detail)\??\.(?:includes|startsWith|endsWith|match|indexOf|search|split)\(|\.(?:test|exec)\([\w.?]*\b(?:message|cause|advice|detail)\)|\b(?:message|cause|advice|detail) [!=]== "[^"]).*$/mg;
            next;
        }
        while (/\b(str_starts|str_ends|strstr|strcasestr|sscanf|memmem|fnmatch|regexec|strncmp|strncasecmp|str_equal|strcmp|strcasecmp)(\((?:"(?:[^"\\]|\\.)*"|\x27(?:[^\x27\\]|\\.)*\x27|[^()"\x27]++|(?2))*\))/g) {
            my ($call, $name, $arguments, $at) = ($&, $1, $2, $-[0]);
            my @literals = $arguments =~ /"((?:[^"\\]|\\.)+)"/g;
            (my $code = $arguments) =~ s/"(?:[^"\\]|\\.)*"//g;
            # Two messages may be compared to see whether one has changed.
            my $searches = @literals || $name !~ /^(?:str_equal|strcmp|strcasecmp)$/;
            found($call, $at) if ($searches && $code =~ $message) || grep { /(?<![%\w\\])[A-Za-z]{2,} [A-Za-z]{2,}/ } @literals;
        }' "$@"
}

# The check must be able to fail.
planted=$(mktemp -d)
trap 'rm -rf "$planted"' EXIT
cat >"$planted/a.c" <<'END'
strstr(err->msg, "gone"); str_starts(str_or_empty(t->message),
    PREFIX); str_equal(text, "waits for it"); strcmp(a->message, message); str_equal(t->state, "failed");
END
echo 'if (/gone/.test(error.message)) retry();' >"$planted/a.js"
bad=0
if [ "$(find_matches "$planted/a.c" "$planted/a.js" | wc -l)" != 4 ]; then
    echo "tests/message_matching.sh does not find exactly the 4 planted matches"
    bad=1
fi

mapfile -t files < <(find base store cluster scheduler runtime node cli -name node_modules -prune -o \
    \( -name '*.[ch]' -o -name '*.js' -o -name '*.jsx' \) -print)
if find_matches "${files[@]}" | grep .; then
    echo "Decide by reason (base/reason.h), not by message text. List output of other programs in $0."
    bad=1
fi
exit $bad
