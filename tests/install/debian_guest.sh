# sh debian_guest.sh FOLDER CHECKOUT DEBIAN [MIB], as root in mount, network and process namespaces of its own.
# Boots the Debian of debian_disk.sh as the host pi. Then runs the scripts that its input names, one a line.
set -e
cd "$1"
export HOME="$1" PATH="$2:/usr/sbin:/usr/bin:/sbin:/bin" CHECKOUT="$2"
# ssh finds its files by this entry.
echo "root:*:0:0::$1:/bin/sh" >passwd
mount --bind passwd /etc/passwd
install -D -m 600 "$3/key" .ssh/id_ed25519
cp "$3/known_hosts" .ssh
printf '%s\n' 'Host pi' 'HostName 10.77.0.2' 'BatchMode yes' 'KexAlgorithms curve25519-sha256' >.ssh/config
chmod 600 .ssh/config
printf '%s\n' 'link set lo up' 'tuntap add lan mode tap' 'addr add 10.77.0.1/24 dev lan' 'link set lan up' | ip -batch -
cp --sparse=always "$3/disk" disk
# tests/interop/guest/guest.ts has the reasons for these options.
processor='-accel tcg -cpu Nehalem'
if [ "${LUX9_TEST_KVM-}" = 1 ] && [ -r /dev/kvm ] && [ -w /dev/kvm ]; then processor='-accel kvm -cpu host'; fi
qemu-system-x86_64 -M q35 $processor -m "${4-3072}" -nodefaults -display none -serial file:console \
    -kernel "$3/vmlinuz" -initrd "$3/initrd.img" -drive file=disk,format=raw,if=virtio,cache=unsafe \
    -append 'root=/dev/vda rw console=ttyS0 quiet mitigations=off norandmaps no_timer_check' -device virtio-rng-pci \
    -netdev tap,id=lan,ifname=lan,script=no,downscript=no -device virtio-net-pci,netdev=lan,romfile= </dev/null >&2 &
while read -r script; do
    timeout 1500 sh -e "$script" </dev/null >"$script.out" 2>&1 && echo 0 || echo $?
done
# Only the processor time of an awaited child counts, and that decides the tier of the test.
kill $!
wait
