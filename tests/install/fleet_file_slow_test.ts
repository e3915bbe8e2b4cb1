/** The voters, policies and translators of a fleet file, through a real sshd. */
import assert from "node:assert/strict";
import { matches } from "../docs/masks.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { WASMTIME } from "../support/skip.ts";
import { scriptShell } from "./script_shell.ts";

const lacking = ["sshd", "ssh", "ip", "nft"].find((program) => !which(program));
const missing = lacking ? `needs ${lacking}` : [MOUNTS, WASMTIME].find((one) => !one.isThere())?.reason;

const FILES = `
echo 'export default (input) => input.text().toUpperCase();' > shout.js
echo 'rules: [{deny: read, who: "node:nas", path: /data/private}]' > mesh.yaml
echo 'rules: [{deny: read, who: none, path: /data}]' > users.yaml
echo '{hosts: [{host: ann@pi, policies: [users.yaml]}, {host: bob@nas}],
  voters: [desk, pi, nas], policies: [mesh.yaml], translators: [shout.js]}' > fleet.yaml`;
const HOST_STEPS = "Add the policy /policies/users.yaml\n  Take the translators of desk";
const MESH_STEPS = `  Add the policy /agreed/policies/mesh.yaml
  Install and publish the translator shout
  Make pi a voter
  Make nas a voter\n`;
const PI_WORKS = `ssh ann@pi 'echo hi | .local/bin/lux9 put - /data/f; .local/bin/lux9 cat /x/shout/data/f
  .local/bin/lux9 policy explain none read /data/f
  until .local/bin/lux9 policy explain node:nas read /data/private | grep /agreed; do sleep 1; done'
  lux9 mesh voters`;
const PI_SAYS = "HI\ndeny: …/policies/users.yaml…deny: …/agreed/policies/mesh.yaml…2 of 3 voters must agree…";

interopTest("a fleet file describes the whole fleet", missing, (t) =>
  inFolder(async (folder) => {
    await using hosts = scriptShell("hosts.sh", folder);
    async function step(name, script, expected) {
      await t.step(name, async () => {
        const { exit, printed } = await hosts.run(script);
        const compared = printed.replace(/^\[\w+\] .*\n/gm, "");
        assert.ok(exit === 0 && matches(expected, compared), `exits with ${exit}:\n${printed}`);
      });
    }

    await step(
      "mistakes are found before any host is changed",
      `lux9 init --yes --found lab --name desk > /dev/null 2>&1; ${FILES}
      sed s/desk,/dsek,/ fleet.yaml > typo.yaml; ! lux9 deploy typo.yaml
      sed s/node:nas/node:nsa/ mesh.yaml > bad.yaml; sed s/mesh.yaml/bad.yaml/ fleet.yaml > typo.yaml; ! lux9 deploy typo.yaml
      sed s/read/raed/ users.yaml > bad.yaml; sed s/users.yaml/bad.yaml/ fleet.yaml > typo.yaml; ! lux9 deploy typo.yaml --dry-run
      [ ! -e ann/.local ]`,
      "…the voter dsek is neither…No host was deployed…nsa…bad.yaml:1:…",
    );
    await step(
      "a dry run shows all steps, and takes none",
      "lux9 deploy fleet.yaml --dry-run; [ ! -e ann/.local ]; ! lux9 stat /agreed/policies/mesh.yaml",
      `pi: would change…${HOST_STEPS}…The mesh: would change\n${MESH_STEPS}Nothing was changed…`,
    );
    await step(
      "one run takes them",
      `lux9 deploy fleet.yaml; ${PI_WORKS}`,
      `…pi: changed…${HOST_STEPS}…The mesh: changed\n${MESH_STEPS}${PI_SAYS}`,
    );
    await step(
      "a second run changes nothing",
      "lux9 deploy fleet.yaml",
      "pi: unchanged…nas: unchanged…The mesh: unchanged\nNothing was changed\n",
    );
    await step(
      "a dry run fails for a configuration that would be refused",
      `echo 'mounts: [{at: /m, host: /nonexistent}]' > bad.yaml; ! lux9 deploy bob@nas --config bad.yaml --dry-run`,
      "nas: failed: The configuration would be refused…",
    );
    await step(
      "a replaced host gets all of it back",
      `ssh ann@pi '.local/bin/lux9 down; rm -r .local/share/lux9'; lux9 mesh revoke pi
      lux9 deploy fleet.yaml; ${PI_WORKS}`,
      `…pi: changed…${HOST_STEPS}…The mesh: changed\n  Make pi a voter…${PI_SAYS}`,
    );
    await step(
      "a routine run keeps what commands have changed, and an edit overrules that",
      `echo 'rules: [{deny: all, who: "node:nas", path: /data}]' | lux9 put --final - /agreed/policies/mesh.yaml
      ssh bob@nas .local/bin/lux9 translator untrust desk; lux9 mesh voters remove nas
      lux9 deploy fleet.yaml
      echo '# edited' >> mesh.yaml; sed -i 's/desk, pi, nas/pi/' fleet.yaml; sed -i s/Upper/Lower/ shout.js
      lux9 deploy fleet.yaml`,
      "…nas: unchanged…no longer takes the translators…The mesh: unchanged…mesh.yaml was later changed…took nas out…" +
        "Nothing was changed…The mesh: changed\n  Replace the policy…translator shout\n  Remove desk from the voters…",
    );
  }));
