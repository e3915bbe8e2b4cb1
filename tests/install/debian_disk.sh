# sh debian_disk.sh FOLDER PACKAGE [CODENAME], as root in a mount namespace of its own.
# Makes a Debian with systemd, sshd, that package and the user ann from this machine's apt sources: disk, vmlinuz, initrd.img, and keys of ssh.
set -e
mkdir "$1"
cd "$1"
source=$(apt-get indextargets --format '$(CODENAME) root $(REPO_URI)' 'Label: Debian' | head -n 1)
[ -z "${3-}" ] || source="$3 ${source#* }"
# mmdebstrap does not read the machine's settings of apt.
eval "$(apt-config shell proxy Acquire::http::Proxy)"
mmdebstrap --quiet --variant=apt ${proxy:+--aptopt="Acquire::http::Proxy \"$proxy\""} \
    --include=systemd-sysv,udev,dbus-user-session,"$2",openssh-server,sudo,linux-image-cloud-amd64 $source
ssh-keygen -q -t ed25519 -N '' -f key
echo "* $(cat root/etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts
chroot root useradd --create-home --password '*' ann
install -D -m 644 key.pub root/etc/ssh/authorized_keys
echo 'AuthorizedKeysFile /etc/ssh/authorized_keys' >root/etc/ssh/sshd_config.d/keys.conf
echo pi >root/etc/hostname
echo '127.0.0.1 localhost pi' >root/etc/hosts
: >root/etc/resolv.conf
printf '%s\n' '[Match]' 'Type=ether' '[Network]' 'Address=10.77.0.2/24' >root/etc/systemd/network/lan.network
systemctl --quiet --root=root enable systemd-networkd
rm -r root/etc/systemd/system/timers.target.wants
cp root/vmlinuz root/initrd.img .
mke2fs -q -t ext4 -d root disk 8G
rm -rf --one-file-system root
