# sh machine.sh FOLDER CHECKOUT, as root in mount, network and process namespaces of its own.
# Makes a machine with one network address, the ordinary user ann, and an installed Lux9. Then runs the scripts that its input
# names, one a line.
set -e
cd "$1"
chmod 755 .
export HOME="$1" PATH="$1/program:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin" CHECKOUT="$2"
printf '%s\n' "root:*:0:0::$1:/bin/sh" "ann:*:2001:2001::$1/ann:/bin/sh" >passwd
chmod 644 passwd
mount --bind passwd /etc/passwd
mkdir devices
mount -t tmpfs devices devices
mknod -m 666 devices/fuse c 10 229
mount --bind devices/fuse /dev/fuse
printf '%s\n' 'link set lo up' 'link add lan up type veth peer name router' 'link set router up' 'addr add 10.77.0.2/24 dev lan' |
    ip -batch -

# The checkout may be in a folder that ann cannot enter.
mkdir -p program/.lux9
tar -C "$2" --exclude=./.lux9 --exclude=./.git --exclude=./tests --exclude=./tools -c . | tar -C program -x --no-same-owner
chmod -R a+rX program
mount --bind "$2/.lux9" program/.lux9
install -m 644 "$2/tests/conditions/three_uses.sh" .
install -d -o 2001 -g 2001 ann

while read -r script; do
    timeout 600 sh -e "$script" </dev/null >"$script.out" 2>&1 && echo 0 || echo $?
done
