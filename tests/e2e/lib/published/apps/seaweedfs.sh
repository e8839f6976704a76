# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# SeaweedFS: five servers that announce themselves by their services' names, with anonymous volumes, and Prometheus.

prepare() {
    local files
    files=$(published seaweedfs/seaweedfs@cc8364a03 docker) && cp "$files/seaweedfs-compose.yml" compose.yaml && cp -r "$files/prometheus" . &&
        chmod -R a+rX prometheus && echo 'services: {s3: {environment: [AWS_ACCESS_KEY_ID=admin, AWS_SECRET_ACCESS_KEY=secret]}}' >compose.override.yaml
}

s3_get() { http "8333/$1" --aws-sigv4 aws:amz:us-east-1:s3 -u admin:secret -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -c-64)"; }
write() { { seq 10000; echo "text $1"; } | http "8888/buckets/files/$1" -F file=@-; }
has() { prints "text $1" s3_get "files/$1" && prints "text $1" http "7333/buckets/files/$1" && http 9000/-/ready; }
