# The steps of systemd_vm_slow_test.ts, for the shell of debian_guest.sh.
. "$CHECKOUT/tests/interop/flows/lib.sh"
set -x

eventually() {
    for _ in $(seq 150); do "$@" && return || sleep 3; done
    return 1
}
says() {
    pattern=$1
    shift
    "$@" >said 2>&1 || :
    grep -E "$pattern" said || { cat said && return 1; }
}
ann() { ssh ann@pi .local/bin/lux9 "$@"; }
unit() { ssh ann@pi systemctl --user "$@" lux9; }
packaged() { ssh pi sudo -u lux9 lux9 "$@"; }
await_socket() { ssh pi 'until [ -S ~lux9/.local/share/lux9/run/9p ]; do sleep 2; done'; }
# Through the mesh, since a login would start ann's services.
has_file() { says '^kept$' lux9 cat /n/pi/data/note; }

boot() {
    eventually ssh pi true
    lux9 up --detach
    lux9 mesh init lab --name desk
    lux9 release init
    printf '%s\n' 'update: {channel: manual, soakSeconds: 1, timeoutSeconds: 600}' 'export: [{path: /data, to: [desk]}]' >pi.yaml
}

interrupted_transfer() {
    lux9 deploy ann@pi --config pi.yaml >first 2>&1 &
    eventually ssh pi 'ls -d ~ann/.local/lib/lux9.part.*/lux9'
    ssh pi loginctl kill-user --signal=KILL ann
    wait $! && return 1
    says 'pi: failed' cat first
    ssh pi '[ ! -e ~ann/.local/lib/lux9 ]'
}

deploy() {
    says 'pi: changed, and answers' lux9 deploy ann@pi --config pi.yaml
    same "$(ssh ann@pi ls .local/lib)" lux9
    echo kept | ann put - /data/note
    says 'Nothing was changed' lux9 deploy ann@pi --config pi.yaml
}

log_out_and_reboot() {
    eventually says '^lingering' ssh pi loginctl show-user --value -p State ann
    eventually has_file
    before=$(ssh pi cat /proc/sys/kernel/random/boot_id)
    ssh pi systemctl reboot || :
    eventually ssh pi grep -v "$before" /proc/sys/kernel/random/boot_id
    eventually has_file
}

down_and_up() {
    ann down
    says '^inactive' unit is-active
    ssh ann@pi 'echo "typo: 1" >>.local/share/lux9/lux9.yaml'
    says 'has not started: see journalctl' ann up --detach
    ann down
    ssh ann@pi sed -i /typo/d .local/share/lux9/lux9.yaml
    says 'by systemd' ann up --detach
    unit is-active
    eventually has_file
}

# The release runs the installed program under another version: a whole one would take minutes to send and compile.
update() {
    program=/home/ann/.local/lib/lux9
    install -D "$CHECKOUT/state/store/schema.ts" next/state/store/schema.ts
    install -D /dev/null next/cli/main.ts
    echo 'export const VERSION = "90.0.0";' >next/cli/version.ts
    bundled=$(ssh ann@pi "grep -l 'export{VERSION}' $program/dist/cli/*.js")
    jq --arg program $program --arg bundled "$bundled" '{nodeModulesDir, lock: "\($program)/deno.lock",
        imports: (.imports + {"file://\($program)/cli/version.ts": "./cli/version.ts", "file://\($bundled)": "./cli/version.ts"}),
        compilerOptions}' "$CHECKOUT/deno.json" >next/deno.json
    sed -e "s|^    note_nohup|    own=\$root root=$program|" -e 's|--cached-only --config "$root|--cached-only --config "$own|' \
        -e '1a [ ! -e /tmp/crash ] || kill -KILL $$' "$CHECKOUT/lux9" >next/lux9
    chmod +x next/lux9
    lux9 release publish next
    lux9 update roll 90.0.0 --wait
    same "$(ann --version)" 90.0.0
    eventually has_file
}

crash_and_go_back() {
    ssh ann@pi 'touch /tmp/crash && kill -KILL $(cat .local/share/lux9/lock)'
    eventually says '90.0.0 failed on pi: it crashed 3 times' lux9 update status
    same "$(ann --version)" "$(lux9 --version)"
    eventually has_file
    ann down
    says '^inactive' unit is-active
}

install_package() {
    deb=$(lux9 task deb "$PWD" x86_64)
    dpkg-deb --raw-extract "$deb" newer
    ssh pi 'cat >lux9.deb && dpkg --install lux9.deb' <"$deb"
    # At once, as cloud-init would: the node is still starting, and its user cannot enter root's folder.
    lux9 invite | packaged init --yes --name box --join -
    eventually lux9 mesh ping box
    echo kept | packaged put - /data/note
    same "$(ssh pi systemctl show --value -p NRestarts lux9)" 0
}

upgrade_package() {
    sed -i 's/^Version: .*/Version: 90.0.0/' newer/DEBIAN/control
    cp next/cli/version.ts newer/usr/lib/lux9/cli
    dpkg-deb -Zzstd -z1 --build newer newer.deb
    ssh pi 'cat >lux9.deb && dpkg --install lux9.deb' <newer.deb
    await_socket
    eventually says '^version +90.0.0' packaged status
    same "$(packaged cat /data/note)" kept
}

remove_package() {
    ssh pi dpkg --purge lux9
    says '^inactive' ssh pi systemctl is-active lux9
    ssh pi '[ ! -e /usr/lib/lux9 ] && dpkg --install lux9.deb'
    await_socket
    eventually says '^kept$' packaged cat /data/note
}
