# An ordinary user mounts: sh user.sh FOLDER LUX9 WORDS…, as root in a mount namespace of its own. WORDS make a command run
# as that user. The namespace has a /dev/fuse of its own, so that the machine's stays as it is.
set -ex
work=$1 LUX9=$2
shift 2
. "$(dirname "$0")/../flows/lib.sh"
mount -t tmpfs -o mode=1777 lux9 "$work"
cd "$work"
export HOME="$work" XDG_DATA_HOME="$work/with,comma"
refused '/dev/fuse is missing: run sudo modprobe' unshare --mount sh -ec \
  'mount -t tmpfs lux9 /dev; mknod -m 666 /dev/null c 1 3; mkdir none; exec "$1" mount --with fuse none' sh "$LUX9"
mknod -m 600 fuse c 10 229
mount --bind fuse /dev/fuse
mkdir closed other
"$@" mkdir tree
refused 'may not open /dev/fuse: run sudo chmod' "$@" "$LUX9" mount tree
chmod 666 fuse
refused 'no permission to mount on' "$@" "$LUX9" mount closed
helper=$(command -v fusermount3)
mount --bind /dev/null "$helper"
refused 'fusermount3 is not installed' env PATH=/usr/bin:/bin "$@" "$LUX9" mount tree
umount "$helper"

"$@" mkdir -p "$XDG_DATA_HOME/lux9"
echo 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false, relay: false}' >"$XDG_DATA_HOME/lux9/lux9.yaml"
"$@" "$LUX9" up --mount tree --listen 'tcp!127.0.0.1!0,users=trust' >up.log 2>&1 &
node=$!
trap 'umount -l other mate/tree || :; kill "$node" || :; wait' EXIT
until grep -q 'serves your tree' up.log; do
  kill -0 "$node" || { cat up.log; exit 1; }
  sleep 0.05
done
"$@" sh -ec 'cd tree/data; git init -q --template= a; cd a; echo text >file; git add file
  git -c user.name=T -c user.email=t@example.org commit -qm one; git gc -q; git fsck --strict'

# Root mounts that node for its user, to whom a stranger's file is his own.
"$LUX9" mount other
chown 47110:47110 other/data/a/file
same "$(stat -c %u:%g other/data/a/file)" "$("$@" id -u):$("$@" id -g)"
for tree in tree other; do "$@" sh -c "echo more >>$tree/data/a/file"; done
refused 'Permission denied' as_user 2 touch other/data/a/file
"$LUX9" umount other

# In another user's own mount, rules override the permission bits, which apply everywhere else.
"$@" sh -ec 'cd tree/data; mkdir granted; echo a >granted/own; echo a >private; chmod 600 private
  echo "rules: [{allow: all, who: $1, path: /data/granted}]" >../policies/p.yaml' sh "$(id -nu 2)"
install -d -o 2 mate mate/tree
as_user 2 env HOME="$work/mate" "$LUX9" mount -a "$(grep -om1 'tcp!127.0.0.1![0-9]*' up.log)" mate/tree
as_user 2 sh -ec 'cd mate/tree/data/granted; mkdir new; echo b >>own; cp -p own new/; test -w own; test ! -x own
  test ! -w ..; test ! -r ../private'
refused 'Permission denied' as_user 2 cat mate/tree/data/private
refused 'Permission denied' as_user 2 mkdir mate/tree/data/new
umount mate/tree

"$@" sh -ec 'mkdir notes; echo one >notes/a; chmod 0 notes/a; "$1" mesh init lab' sh "$LUX9"
refused 'notes stays as it is' "$@" "$LUX9" share notes --in-place
"$@" sh -ec 'chmod 600 notes/a; "$1" share notes --in-place; echo two >>notes/a; "$1" umount notes' sh "$LUX9"
refused 'Permission denied' "$@" touch notes/b
"$@" "$LUX9" share notes --in-place
"$@" "$LUX9" unshare notes --restore
same "$(xargs <notes/a)" 'one two'

kill "$node"
wait "$node"
same "$(ls -A tree)" ''
