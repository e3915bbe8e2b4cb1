# Runs in a guest. The node is used through its files, since each start of Deno takes long there.
await() { for _ in $(seq 600); do if "$@" >/dev/null 2>&1; then return; fi; sleep 1; done; cat /tmp/log; exit 1; }
order() { echo "$*" >/n/folders.ctl; }
state() { grep -o '"state": *"[a-z]*' /n/folders.json | sed 's/.*"//'; }
texts() { (cd "$1" && grep -r . . | cut -c3- | sort | xargs); }
show() { order scan "$at"; order wait "$at"; echo "$type $1: $(state), $(texts "$at") | $(texts "$tree")"; }
plug() { mount -t "$type" -o loop "/tmp/$type.$1" "$at"; }

for module in $MODULES; do insmod "$module.ko"; done
mkdir /n /tmp/home /export /vfat /exfat /nfs

# The three channels are filled as rpc.mountd would. The flags are fsid, no_subtree_check and insecure.
mount -t tmpfs tmpfs /export && mount -t nfsd nfsd /proc/fs/nfsd || exit
echo -3 >/proc/fs/nfsd/versions
echo 10 >/proc/fs/nfsd/nfsv4gracetime
echo 2 >/proc/fs/nfsd/threads
never=2147483647
echo "nfsd 127.0.0.1 $never here" >/proc/net/rpc/auth.unix.ip/channel
echo "here /export $never 9218 65534 65534 0" >/proc/net/rpc/nfsd.export/channel
printf '%s\n' "here 1 \\x00000000 $never /export" >/proc/net/rpc/nfsd.fh/channel
timeout 60 mount -t nfs4 -o vers=4.2,addr=127.0.0.1,clientaddr=127.0.0.1 127.0.0.1:/ /nfs || exit
for type in vfat exfat; do
  # mkfs.exfat derives the serial number from the time, and may repeat it within a second.
  for stick in 1 2; do sleep 1; truncate -s 16M /tmp/$type.$stick && mkfs.$type /tmp/$type.$stick >/dev/null 2>&1 || exit; done
  at=/$type
  plug 2 && echo other >$at/saved && echo other >$at/private && echo old >$at/same && umount $at && plug 1 || exit
done

LUX9_WASMTIME=/nowhere "$PROJECT/lux9" up --home /tmp/home >/tmp/log 2>&1 &
await mount -t 9p -o trans=unix,version=9p2000.L /tmp/home/run/9p /n

for type in vfat exfat nfs; do
  at=/$type tree=/n/data/$type
  # Without leases, the server grants no delegations.
  [ $type != nfs ] || echo 0 >/proc/sys/fs/leases-enable
  mkdir $at/d
  for name in saved moved edited same d/deleted; do echo old >$at/$name && touch -d yesterday $at/$name; done
  order add $at /data/$type
  order wait $at
  sed -i s/old/new/ $at/saved
  mv $at/moved $at/renamed
  echo new >$tree/edited
  rm -r $tree/d
  order scan $at
  # A pause ends the watch over removed files, which would bring them back.
  order pause $at
  order resume $at
  show changes
  [ ! -e $at/d ] || echo "$type: the directory has stayed"
  if [ $type = nfs ]; then
    exec 3>>$at/same
    order scan $at
    echo new >$tree/same
    show open
    exec 3>&-
    await grep new $at/same
  else
    await umount $at
    plug 2
    show other
    await umount $at
    mount -t $type -o loop /tmp/$type.1 /mnt && rm /mnt/renamed $tree/edited && echo away >/mnt/saved && umount /mnt
    plug 1
    order scan $at
    order wait $at
    [ "$(state)" = held ] || echo "$type: the deletion was not held"
    order confirm $at
    show back
  fi
  order rm $at
done
