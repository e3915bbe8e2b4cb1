# sh hosts.sh FOLDER CHECKOUT [USER@HOST], as root in mount, network and process namespaces of its own.
# Makes four hosts and the given one, each with an sshd and an ordinary user. Then runs the scripts that its input names, one a line.
# The scripts run on a laptop behind a NAT, which `ip netns exec router nft flush ruleset` removes. The laptop reaches nas only by
# the jump host vps, and no other sshd forwards ports.
set -e
cd "$1"
chmod 755 .
export HOME="$1" PATH="$2:/usr/sbin:/usr/bin:/sbin:/bin"
mount -t tmpfs -o mode=755 run /run
mkdir /run/sshd .ssh
printf '%s\n' "root:*:0:0::$1:/bin/sh" 'sshd:*:99:99::/run/sshd:/bin/false' >passwd
mount --bind passwd /etc/passwd
# sshd would take a locked account of this machine for the test's user of the same name.
: >shadow
[ ! -e /etc/shadow ] || mount --bind shadow /etc/shadow
for key in host_key .ssh/id_ed25519; do ssh-keygen -q -t ed25519 -N '' -f $key; done
echo "* $(cat host_key.pub)" >.ssh/known_hosts
ip link set lo up
ip netns add router
ip link add eth0 up type veth peer name home netns router
ip addr add 192.168.1.2/24 dev eth0
ip route add default via 192.168.1.1
printf '%s\n' 'link add lan up type bridge' 'addr add 10.77.0.1/24 dev lan' 'addr add 192.168.1.1/24 dev home' 'link set home up' |
    ip -n router -batch -
ip netns exec router sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
ip netns exec router nft -f - <<END
table ip home {
    chain post { type nat hook postrouting priority 100; ip saddr 192.168.1.0/24 masquerade; }
    chain forward { type filter hook forward priority 0; oifname home ct state new drop; iifname home ip daddr 10.77.0.3 drop; }
}
END
printf 'Host nas\nProxyJump cat@vps\n' >.ssh/config
n=1
for login in ann@pi bob@nas cat@vps dan@box $3; do
    user=${login%@*} host=${login#*@} n=$((n + 1))
    echo "$user:*:200$n:200$n::$1/$user:/bin/sh" >>passwd
    install -D .ssh/id_ed25519.pub $user/.ssh/authorized_keys
    chown -R 200$n:200$n $user
    printf 'Host %s\nHostName 10.77.0.%s\n' $host $n >>.ssh/config
    ip netns add $host
    ip -n router link add to-$host up master lan type veth peer name eth0 netns $host
    printf '%s\n' "addr add 10.77.0.$n/24 dev eth0" 'link set eth0 up' 'link set lo up' 'route add default via 10.77.0.1' |
        ip -n $host -batch -
    [ $host = vps ] && forwards=local || forwards=no
    ip netns exec $host /usr/sbin/sshd -f /dev/null -h "$1/host_key" -o StrictModes=no -o 'Subsystem sftp internal-sftp' \
        -o AllowTcpForwarding=$forwards
done
chmod 600 .ssh/config
while read -r script; do
    timeout 300 sh -e "$script" </dev/null >"$script.out" 2>&1 && echo 0 || echo $?
done
