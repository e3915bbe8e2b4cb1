import assert from "node:assert/strict";
import { sandboxMissing } from "../../faces/sandbox/testing/sandboxed.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { LAUNCHER } from "../../os/mod.ts";

const SCRIPT = `
exec 2>&1
launcher=$1 home=$PWD/home
lux9() { "$launcher" --home "$home" "$@"; }
approve() { lux9 enter --allow "$(sha256sum <lux9.workspace.yaml | cut -c1-64)" >/dev/null; }
lux9 up --detach >/dev/null 2>&1; trap 'lux9 down >/dev/null' EXIT
mkdir -p translators/first && cp "$(dirname "$launcher")"/translators/gallery/head/module.wasm translators/first
echo "translators: {first: $(echo | sha256sum | cut -c1-64)}" >lux9.workspace.yaml
approve; lux9 enter true
echo "translators: {first: $(sha256sum <translators/first/module.wasm | cut -c1-64)}" >lux9.workspace.yaml
approve; lux9 enter ls -A home --color=never; echo "home is empty: $?"
echo "env: {A: 3.10, B: 007, C: 'x'}" >lux9.workspace.yaml
approve; lux9 enter sh -c 'echo $A $B $C'
`;

interopTest(
  "enter installs a project's translator only by its hash, hides the home, and leaves options to the command",
  sandboxMissing,
  () =>
    inFolder(async (cwd) => {
      const args = ["-c", SCRIPT, "sh", LAUNCHER];
      const { stdout } = await new Deno.Command("sh", { args, cwd, stdin: "null" }).output();
      assert.match(
        new TextDecoder().decode(stdout),
        /^.*needs the translator first .*module.wasm has \w{64}\n.*Installed the translator first\nhome is empty: 0\n3\.10 007 x\n$/,
      );
    }),
);

for (const [signal, result] of [["INT", "stops the calling script"], ["KILL", "ends the sandbox"]]) {
  interopTest(`SIG${signal} to exec ${result}`, sandboxMissing, () =>
    inFolder(async (cwd) => {
      // The program starts a moment before exec listens for signals.
      const script = `"$0" --home home exec sh -c 'sleep .5; echo; sleep 20; echo survived'; echo went on`;
      const args = ["env", "--default-signal", "bash", "-c", script, LAUNCHER];
      await using shell = new Deno.Command("setsid", { args, cwd, stdin: "null", stdout: "piped" }).spawn();
      const output = shell.stdout.pipeThrough(new TextDecoderStream()).values();
      await output.next();
      Deno.kill(-shell.pid, `SIG${signal}` as Deno.Signal);
      assert.deepEqual(await Array.fromAsync(output), []);
    }));
}
