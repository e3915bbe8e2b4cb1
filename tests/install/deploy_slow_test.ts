/** `lux9 deploy` and `lux9 init` through a real sshd. The hosts have no systemd. */
import assert from "node:assert/strict";
import { ROOT } from "../docs/page.ts";
import { matches } from "../docs/masks.ts";
import { sessionsOf } from "../docs/session.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { WASMTIME } from "../support/skip.ts";
import { scriptShell } from "./script_shell.ts";

const lacking = ["sshd", "ssh", "ip", "nft", "ansible-playbook"].find((program) => !which(program));
const missing = lacking ? `needs ${lacking}` : [MOUNTS, WASMTIME].find((one) => !one.isThere())?.reason;
const page = (path: string) => Deno.readTextFileSync(`${ROOT}/docs/${path}`);

interopTest("a fleet", missing, (t) =>
  inFolder(async (folder) => {
    await using hosts = scriptShell("hosts.sh", folder);
    async function shows(script: string, expected: string, code = 0): Promise<void> {
      const { exit, printed } = await hosts.run(script);
      // The steps of several hosts interleave, so only a test that names one looks at them.
      const compared = expected.includes("[pi]") ? printed : printed.replace(/^\[\w+\] .*\n/gm, "");
      assert.ok(exit === code && matches(expected, compared), `${script}\nexits with ${exit}:\n${printed}`);
    }

    await t.step("the guide deploys three hosts twice, from behind a NAT", async () => {
      const steps = sessionsOf(page("guide/machines.md")).flat().filter(({ host }) => host === undefined);
      for (const { command, expected } of steps) {
        await shows(command, expected);
      }
    });
    await t.step("the hosts hold a lock while the laptop is off", () =>
      shows(
        `for node in nas gate; do lux9 mesh role $node member; done
        lux9 mesh voters add pi nas gate
        lux9 down
        ssh ann@pi ".local/bin/lux9 lock job -- sh -c 'touch held; until [ -e done ]; do sleep .2; done'" &
        until [ -e ann/held ]; do kill -0 $!; sleep .2; done
        ssh bob@nas .local/bin/lux9 lock --nonblock job -- echo stolen || echo refused
        touch ann/done; wait $!
        ssh cat@vps .local/bin/lux9 lock job -- echo next holder
        lux9 up --detach`,
        "…refused\n…next holder…",
      ));
    await t.step(
      "a host without a path is reported, and so are hosts that only the laptop connects",
      async () => {
        await shows(
          `lux9 mesh voters remove pi nas gate
        lux9 mesh role nas reader; lux9 mesh role gate relay
        cut() { ip netns exec pi nft "add table ip cut; add chain ip cut in { type filter hook input priority 0; };
          add rule ip cut in iifname eth0 tcp dport != 22 $1 drop"; }
        cut 'ip saddr != 10.77.0.1'
        until ssh ann@pi .local/bin/lux9 cat /mesh/peers/gate/state | grep -q '^way [ar]'; do sleep 1; done
        lux9 deploy ann@pi
        cut ''
        ! lux9 deploy ann@pi`,
          "…no path remains between these groups: …; pi\n…pi: failed: …no path to it remains without ssh…",
        );
        await shows("ip netns exec pi nft flush ruleset; ip netns exec router nft flush ruleset", "");
      },
    );
    await t.step("one login is enough, with settings of ssh that are meant for a shell", () =>
      shows(
        `cp .ssh/config plain-config
        printf '%s\\n' 'Host pi' 'RemoteCommand tmux' 'RequestTTY force' 'SessionType none' 'PermitLocalCommand yes' \\
          'LocalCommand touch ran' 'ExitOnForwardFailure yes' 'RemoteForward 22 localhost:22' >> .ssh/config
        echo 'echo login >> logins; echo welcome' > ann/.ssh/rc
        lux9 deploy ann@pi --config copy.yaml
        cp plain-config .ssh/config; rm ann/.ssh/rc; [ ! -e ran ]; [ "$(cat ann/logins)" = login ]`,
        "pi: unchanged…",
      ));
    await t.step(
      "a repeated run keeps withdrawals, an edit grants, and unlisted members are named",
      () =>
        shows(
          `(cat copy.yaml; echo 'export: [{path: /data, to: [nas]}]') > pi.yaml
        echo 'hosts: [{host: ann@pi, role: member, config: pi.yaml}]' > one.yaml
        lux9 deploy one.yaml > /dev/null
        lux9 mesh role pi reader; ssh ann@pi .local/bin/lux9 mesh deny nas /data
        lux9 deploy one.yaml
        sed -i s/member/admin/ one.yaml; sed -i 's/nas]/nas], write: true/' pi.yaml
        lux9 deploy one.yaml`,
          "…pi: unchanged…made it a reader, and it stays one…export: /data to nas was later withdrawn…not in one.yaml: …gate…" +
            "pi: changed…role to admin…export: …nas…",
        ),
    );
    await t.step("a repeated run keeps a folder and a server that were added on the host", () =>
      shows(
        `ssh ann@pi 'mkdir photos; .local/bin/lux9 folder add ./photos /data/photos; .local/bin/lux9 server add kv --at /kv'
        lux9 deploy one.yaml`,
        "…pi: unchanged\n  folders: …photos was set on the node, and is kept\n  servers: kv was set…",
      ));
    await t.step("failed hosts do not stop another, which resumes", () =>
      shows(
        `ssh bob@nas .local/bin/lux9 down
        echo 'hosts: [{host: eve@box}, {host: ann@pi, name: gate}, {host: bob@nas, role: member}]' > other.yaml
        lux9 deploy other.yaml`,
        "…box: failed: …denied…gate: failed: Another node has…nas: changed…role to member\n  Start…2 of 3 hosts failed…",
        1,
      ));
    await t.step("shares and subscriptions that are not in force are named", () =>
      shows(
        `echo '{shares: [{volume: ntoes}], subscriptions: [{volume: nots}]}' > typos.yaml
        lux9 deploy bob@nas --config typos.yaml`,
        "…Waiting to subscribe to nots: …Waiting to share ntoes: …no volume…",
      ));
    await t.step("the changes and a crashing server are named", () =>
      shows(
        `echo 'servers: {broken: {exec: [/bin/false]}}' > broken.yaml
        lux9 deploy bob@nas --config broken.yaml`,
        "…servers: …broken…lux9 server logs broken…",
      ));
    await t.step("a node that is too busy to answer at first is asked again", () =>
      shows(
        `echo 'cat /status.json' > bob/pause
        sed -i '2i if [ "$*" = "$(cat ~/pause 2>&1)" ]; then rm ~/pause; node=$(cat ~/.local/share/lux9/lock); \\
        kill -STOP $node; (sleep 15; kill -CONT $node) >/dev/null 2>\\&1 \\& fi' bob/.local/lib/lux9/lux9
        lux9 deploy bob@nas; [ ! -e bob/pause ]`,
        "nas: unchanged…",
      ));
    await t.step("an installation that is too old for the mesh is replaced, and keeps its node", async () => {
      await shows(
        `ssh bob@nas 'echo kept | .local/bin/lux9 put - /data/mine'
        sed -i 's/VERSION = .*/VERSION = "0.5.0";/' bob/.local/lib/lux9/cli/version.ts
        lux9 deploy bob@nas --dry-run; ssh bob@nas .local/bin/lux9 --version`,
        "…over 0.5.0…Start the node…0.5.0\n",
      );
      await shows(
        "lux9 deploy bob@nas; ssh bob@nas .local/bin/lux9 cat /data/mine; lux9 deploy bob@nas",
        "…over 0.5.0…kept\nnas: unchanged…",
      );
    });
    await t.step(
      "a dry run on an empty host sees that its name is taken",
      () => shows("lux9 deploy dan@box --name gate --dry-run", "…The name gate is taken…"),
    );
    await t.step("a noexec home and a shared home are named, before any upload", () =>
      shows(
        `on_box() { nsenter -t "$(ip netns pids box | head -1)" -m "$@"; }
        on_box mount --bind "$PWD/dan" "$PWD/dan"; on_box mount -o remount,bind,noexec "$PWD/dan"
        echo 'hosts: [{host: dan@box}]' > BOX.YAML
        ! lux9 deploy BOX.YAML
        on_box umount -l "$PWD/dan"
        # The laptop plays the other machine, whose process the host's user cannot see as its own.
        ssh dan@box 'mkdir -p .local/share/lux9; echo 1 > .local/share/lux9/lock'
        ! flock dan/.local/share/lux9/lock lux9 deploy dan@box
        rm -r dan/.local`,
        "box: failed: …mounted noexec…box: failed: …share a home folder…",
      ));
    await t.step("a removed vault does not come back as a member", () =>
      shows(
        `lux9 mesh role gate vault; lux9 mesh revoke gate; ssh cat@vps .local/bin/lux9 mesh leave --yes
        lux9 deploy cat@vps --name gate || lux9 deploy cat@vps --name gate --role relay`,
        "…gate: failed: The removed gate was a relay or vault…gate: changed, and answers…",
      ));
    await t.step("the playbook changes nothing the second time", async () => {
      Deno.writeTextFileSync(
        `${folder}/play.yaml`,
        /```yaml\n(- hosts.*?)```/s.exec(page("how-to/deployment.md"))![1],
      );
      await shows(
        "tar -cf lux9.tar -C ann/.local/lib lux9; cp copy.yaml node.yaml; lux9 invite > invitation",
        "…",
      );
      const play = "ansible-playbook -i box, -u dan -e bundle=lux9.tar play.yaml";
      await shows(`${play}; lux9 mesh peers`, "…changed=4…box…");
      await shows(play, "…changed=0…");
    });
    await t.step("a copy keeps its identity if it is refused, and joins and leaves alone", () =>
      shows(
        `ssh ann@pi .local/bin/lux9 down
        for copy in copy leaver; do cp -r ann/.local/share/lux9 $copy; done
        lux9 --home leaver mesh leave --yes
        lux9 --home copy up --detach --join "$(cat invitation)" --name copy
        lux9 invite | lux9 --home copy join - --name copy
        until lux9 mesh ping copy; do sleep 1; done
        lux9 --home copy down
        lux9 deploy ann@pi`,
        "…original stays a member…was not used, and pi stays in…Joined the mesh lab as copy…pi: changed, and answers\n  Start…",
      ));
    await t.step("init waits for the inviter, and gives a cloned disk new keys", () =>
      shows(
        `lux9 invite > second; lux9 down; cp copy/key old-key
        printf ' of another machine' >> copy/mesh/place
        ip netns exec box lux9 --home copy up --detach
        ip netns exec box lux9 --home copy init --yes --json --join second --name disk 2> said &
        until grep -qs 'Waiting\\|lux9:' said; do sleep 1; done
        lux9 up --detach > /dev/null; wait $! || cat said
        lux9 --home copy mkdir /vol/notes/new
        cmp copy/key old-key || :`,
        '…"invitation": "used"…"node": "disk"…differ…',
      ));
    await t.step(
      "unshare removes the declaration",
      () => shows("lux9 unshare notes; ! grep nas .local/share/lux9/lux9.yaml", "…"),
    );
  }));
