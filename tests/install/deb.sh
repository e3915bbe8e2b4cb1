# sh deb.sh FOLDER CHECKOUT, as root in a network namespace of its own. The package goes into a scratch root.
set -ex
work=$1 root=$1/root
. "$2/tests/interop/flows/lib.sh"
cd "$work"
chmod 755 .
deb=$("$2/lux9" task deb "$work" "$(uname -m)")
# Debian 10's dpkg reads no zstd, and its libgcc has another name.
same "$(head -c 20000 "$deb" | grep -aoE '(control|data)\.tar\.[a-z]+' | xargs)" 'control.tar.gz data.tar.gz'
dpkg-deb --field "$deb" Depends | grep -w libgcc1
mkdir -p root/var/lib/dpkg root/etc
in_root() { dpkg --root="$root" --log=/dev/null --force-script-chrootless --force-depends "$@"; }
node() { as_user "$uid" env -i PATH=/usr/bin:/bin HOME="$root/var/lib/lux9" root/usr/bin/lux9 "$@"; }
enabled=root/etc/systemd/system/multi-user.target.wants/lux9.service

in_root --install "$deb"
uid=$(grep ^lux9: root/etc/passwd | cut -d: -f3)
same "$(stat -c '%u %a' root/var/lib/lux9)" "$uid 700"
[ -h $enabled ]
same "$(systemd-analyze verify --root="$root" --recursive-errors=no "$root/lib/systemd/system/lux9.service" 2>&1)" ''
grep '^After=network.target' root/lib/systemd/system/lux9.service
zgrep -q '^.B deploy' root/usr/share/man/man1/lux9.1.gz
node mesh init lab

rm $enabled
in_root --install "$deb"
[ ! -h $enabled ]
root/usr/bin/lux9 --version
in_root --purge lux9
[ ! -e root/usr/lib/lux9 ]
[ -s root/var/lib/lux9/.local/share/lux9/mesh/key ]
