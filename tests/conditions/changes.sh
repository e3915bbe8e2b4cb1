# The cases of changes_slow_test.ts, for the shell of machine.sh. Loop devices are freed when their mounts end.
set -x
cd "$(mktemp -d "$PWD/case.XXXXXX")"
mkdir home
lux9() { "$CHECKOUT/lux9" --home "$PWD/home" "$@"; }
trap 'set +ex; { lux9 umount tree; lux9 down; } >/dev/null 2>&1' EXIT
eventually() {
    for _ in $(seq 120); do "$@" && return || sleep 0.5; done
    return 1
}
says() {
    pattern=$1
    shift
    "$@" >said 2>&1 || :
    grep -E "$pattern" said || { cat said && return 1; }
}
# new_disk FOLDER INODE_BYTES. Inodes of 128 bytes have whole seconds and no birth time.
new_disk() {
    mkdir -p "$1"
    truncate -s 1G "$1.img"
    mkfs.ext4 -q -I "$2" "$1.img" >/dev/null 2>&1
    mount -o loop "$1.img" "$1"
}

renumbered_disk() {
    new_disk home "$1"
    mkdir -p docs/old
    for name in letter draft a b old/c; do echo "old $name" >docs/$name; done
    lux9 up --detach
    lux9 folder add docs /data/docs
    lux9 down
    cp home/key key
    device=$(stat -c %d home)
    # 0.2.0 stored no name of the tree.
    [ "${2-}" != upgraded ] || rm -rf home/tree.d
    eventually mount -o remount,ro home
    cp --sparse=always home.img second.img
    mount -o loop second.img home
    [ "$(stat -c %d home)" != "$device" ]

    echo 'new letter' >docs/letter
    rm docs/draft
    mv docs/old docs/new
    cp -r docs expected
    lux9 up --detach
    lux9 folder scan docs
    lux9 get -r /data/docs copy
    diff -r expected docs
    diff -r expected copy
    lux9 volume create second
    cmp key home/key
}

copied_file() {
    for disk in one two; do
        new_disk $disk 128
        mkdir $disk/home
        touch $disk/home/key
    done
    "$DENO" eval --no-config "
        import assert from 'node:assert/strict';
        import { fileIdentity, hasIdentity } from '$CHECKOUT/state/guard/file_identity.ts';
        const [first, second] = ['one/home/key', 'two/home/key'].map((path) => Deno.statSync(path).ino);
        const identity = fileIdentity('one/home/key');
        assert(hasIdentity('one/home/key', identity));
        assert(!hasIdentity('two/home/key', identity.replace(first, second)));
        assert(hasIdentity('one/home/key', first + ' on 2049'), 'as 0.2.0 stored it before a reboot');"
}

missing_address() {
    printf '%s\n' 'http: ["10.77.0.9:8443,mesh-ca"]' 'listen: ["tcp!10.77.0.9!5640,beyond-loopback", "tcp!10.77.0.9!5641,beyond-loopback"]' >home/lux9.yaml
    says 'not yet on https://10.77.0.9:8443' lux9 up --detach
    echo works | lux9 put - /data/file
    says 'not yet on tcp!10.77.0.9!5640' lux9 status --short
    grep 'not yet on https://10.77.0.9:8443' said
    sed -i s/5641/5642/ home/lux9.yaml
    says '5642.*this machine does not have the address' lux9 apply

    ip addr add 10.77.0.9/24 dev lan
    for port in 5640 5642; do eventually "$CHECKOUT/lux9" ls --addr "tcp!10.77.0.9!$port" /; done
    python3 -c 'import json; print(json.load(open("home/http/authority.json"))["cert"])' >authority.pem
    eventually curl -sS -o /dev/null --cacert authority.pem https://10.77.0.9:8443/
    "$CHECKOUT/lux9" ls --addr 'tcp!10.77.0.9!5641' / && return 1
    lux9 status --short >said
    ! grep 'not yet' said
}

absent_sources() {
    mkdir -p usb/photos
    echo photo >usb/photos/one
    nas() { "$CHECKOUT/lux9" --home "$PWD/nas" "$@"; }
    nas up --demo --detach
    cat >home/lux9.yaml <<YAML
mounts:
  - {at: /data/usb, host: $PWD/usb}
  - {at: /photos, bind: /data/usb/photos}
  - {at: /nas, import: "unix!$PWD/nas/run/9p"}
YAML
    lux9 up --detach
    lux9 down
    nas down
    mv usb unplugged

    says '/nas will be mounted when' lux9 up --detach
    says '/data/usb will be mounted when' lux9 status --short
    for path in /data/usb /photos /nas; do
        lux9 ls $path && return 1
        echo lost | lux9 put - $path/new && return 1
    done
    echo '  - {at: /scratch, mem: {}}' >>home/lux9.yaml
    lux9 apply
    echo kept | lux9 put - /scratch/file

    mv unplugged usb
    eventually says '^photo$' lux9 cat /photos/one
    nas up --detach
    eventually says '^# Plan' lux9 cat /nas/data/notes/plan.md
    nas down
    says '^kept$' lux9 cat /scratch/file
    lux9 status >said
    ! grep Waiting said
}

served_stick() {
    mkdir stick tree
    truncate -s 64M stick.img
    mkfs.exfat stick.img >/dev/null
    plug_in() {
        device=$(losetup --find --show stick.img)
        mount.exfat-fuse "$device" stick
        # It is freed when the mount ends.
        losetup --detach "$device"
    }
    plug_in
    echo "mounts: [{at: /stick, host: $PWD/stick}]" >home/lux9.yaml
    lux9 up --detach
    lux9 mount tree
    for word in one two; do
        echo $word >stick/note
        touch -d '2020-01-01 12:00:00' stick/note
        sleep 1.5
        says "^$word$" lux9 cat /x/head:1/stick/note
        says "^$word$" cat tree/stick/note
        says "^$word$" cat tree/x/head:1/stick/note
    done
    lux9 umount tree
    lux9 down
    umount stick

    says 'a disk was mounted there' lux9 up --detach
    echo lost | lux9 put - /stick/new && return 1
    plug_in
    eventually says '^two$' lux9 cat /stick/note

    umount --lazy stick
    eventually says 'a disk was mounted there' lux9 ls /stick
    echo lost | lux9 put - /stick/new && return 1
    says data lux9 ls -l /
    plug_in
    eventually says '^two$' lux9 cat /stick/note
    lux9 down
    umount stick
}

whole_seconds() {
    new_disk disk 128
    mkdir tree
    echo warm >disk/warm
    printf '%s\n' 'http: ["127.0.0.1:8080"]' "mounts: [{at: /disk, host: $PWD/disk}]" >home/lux9.yaml
    lux9 up --detach
    lux9 mount tree
    cat tree/x/head:1/disk/warm
    lux9 search warm
    python3 "$CHECKOUT/tests/conditions/whole_seconds.py" "$(lux9 token create)"
    lux9 get -r /disk/photos copy
    diff -r disk/photos copy
    for i in 0 1 2; do eventually says "/disk/$i.txt" lux9 search "new$i"; done
}

aborting_wasmtime() {
    echo 'void abort(void); __attribute__((constructor)) static void start(void) { abort(); }' |
        cc -shared -fPIC -o wasmtime.so -x c -
    export LUX9_WASMTIME="$PWD/wasmtime.so"
    lux9 up --demo --detach
    says 'Wasmtime cannot start on this machine.*SIGABRT' lux9 cat /x/head:1/data/notes/plan.md
    cp "$(ls "$CHECKOUT"/.lux9/wasmtime-*/libwasmtime.so | tail -n 1)" wasmtime.so
    says '^# Plan' lux9 cat /x/head:1/data/notes/plan.md
}
