# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154,SC2034
php=$(published docker-library/php@445bf414 8.4/trixie/apache)
files=$(published phpmyadmin/docker@452a995 apache)
root_install apache2 libapache2-mod-php dbconfig-no-thanks phpmyadmin
rm -r "$root/var/www/html"
ln -s /usr/share/phpmyadmin "$root/var/www/html"
install -dm 1777 "$root/sessions"
cp "$files"/*.php "$root/etc/phpmyadmin/"
echo "<?php \$cfg['VersionCheck'] = false;" >"$root/etc/phpmyadmin/conf.d/offline.php"
install "$files/docker-entrypoint.sh" "$root/"
install "$php/apache2-foreground" "$root/usr/local/bin/"
settings_of "$php/Dockerfile"
settings_of "$files/Dockerfile"
