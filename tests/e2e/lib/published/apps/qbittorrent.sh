# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
# qBittorrent with a read-only root and a terminal. It prints a new password at each start, and downloads from a web seed on the laptop.

prepare() {
    local files
    files=$(published qbittorrent/docker-qbittorrent-nox@f7abc00) && cp "$files/docker-compose.yml" . || return 1
    sed 's|<your_path>|.|; s|^QBT_LEGAL_NOTICE=|&confirm|' "$files/.env" >.env
    printf '%s\n' '[BitTorrent]' 'Session\DefaultSavePath=/downloads' Session\\{DHT,LSD}Enabled=false '[Network]' PortForwardingEnabled=false \
        '[Preferences]' 'Connection\ResolvePeerCountries=false' | install -Dm 644 /dev/stdin config/qBittorrent/config/qBittorrent.conf
    serve_project
}

last_password() { "${engine}_logs" | grep -aoP 'for this session: \K\w+' | tail -1; }
log_in() { browse 8080/api/v2/app/version || outputs Ok. browse 8080/api/v2/auth/login -d "username=admin&password=$(last_password)"; }

write() {
    log_in && echo "text $1" >"$project/file$1" && rm -f "$project/torrent" &&
        from_laptop qbittorrent-nox mktorrent -w "http://$PREFIX.9:8000/file$1" -o torrent "file$1" &&
        browse 8080/api/v2/torrents/add -F "torrents=@$project/torrent"
}

has() {
    log_in && prints "\"file$1\"" browse '8080/api/v2/torrents/info?filter=completed' &&
        outputs "text $1" inside qbittorrent-nox cat "/downloads/file$1"
}
