# sh bundle.sh FOLDER CHECKOUT, as root in mount and network namespaces of its own.
set -ex
work=$1
. "$2/tests/interop/flows/lib.sh"
mount -t tmpfs -o mode=755 lux9 "$work"
cd "$work"
tar -xzf "$("$2/lux9" task bundle "$work")"
mkdir home full
chown 1:1 home
user() { as_user 1 env -i PATH=/usr/bin:/bin "$@"; }

mount --bind -o ro lux9 lux9
same "$(printf 'b\na\n' | user HOME="$work/home" lux9/lux9 run sort | xargs)" 'a b'
user lux9/lux9 --version
at_home() { user HOME="$work/home" lux9/lux9 "$@"; }
at_home up --detach
trap 'at_home down' EXIT
at_home server new hello --dir home/hello
at_home server add hello home/hello
same "$(at_home cat /srv/hello/greeting)" 'Hello, world!'
at_home mesh init lab
waited=0
until at_home ps | grep 'libp2p .*running'; do
    [ $((waited += 1)) -lt 60 ]
    sleep 1
done
at_home down
trap - EXIT
mount -t tmpfs -o size=64k,uid=1 lux9 full
refused 'No space' dd if=/dev/zero of=full/ballast
user HOME="$work/full" lux9/lux9 --version
refused 'Nothing was removed. You may not remove' user HOME="$work/home" lux9/lux9 uninstall --yes
umount lux9

mkdir -p home/node/volumes/notes
lux9/lux9 uninstall --home home/node | grep 'home/node .*volumes: notes'
[ -d lux9/.lux9 ]
lux9/lux9 uninstall --yes --home home/node
[ ! -e lux9/.lux9 ]
[ -d home/node/volumes/notes ]

# Now everything has to be installed again.
refused 'cannot write to .* set XDG_CACHE_HOME' user lux9/lux9 version
refused 'has 0 MB free, and 250 MB are needed' user HOME="$work/full" lux9/lux9 version
refused 'needs the network. For a proxy' env NPM_CONFIG_REGISTRY=http://127.0.0.1:9/ PIP_NO_INDEX=1 PIP_FIND_LINKS= lux9/lux9 version
same "$(find lux9/.lux9 -name 'tmp.*')" ''
