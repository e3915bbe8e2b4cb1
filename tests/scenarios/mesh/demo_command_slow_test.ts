/** `lux9 demo`, in a network namespace with a default route, on which any packet beyond loopback would be counted. */
import assert from "node:assert/strict";
import { LAUNCHER } from "../../../os/mod.ts";
import { run, which } from "../../interop/command.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { MOUNTS } from "../../support/privileges.ts";
import { skipUnless, WASMTIME } from "../../support/skip.ts";

const NAMESPACES = {
  reason: "needs root and iproute2",
  isThere: () => which("ip") !== undefined && MOUNTS.isThere(),
};

const SCRIPT = `
echo 1 > /proc/sys/net/ipv6/conf/default/disable_ipv6
ip link set lo up && ip link add out type veth peer name far && ip link set out up && ip link set far up
ip address add 10.77.0.1/24 dev out && ip route add default via 10.77.0.2
"$@" demo
echo "exit $?"
awk '$1 == "out:" { print "packets sent: " $11 }' /proc/net/dev
echo "mounts left: $(grep -c "$TMPDIR" /proc/self/mountinfo)"
echo "processes left: $(grep -ls "XDG_DATA_HOME=$TMPDIR/lux9-dem[o]" /proc/[0-9]*/environ | wc -l)"`;

/** Runs the demo with `folder/bin` first on its PATH, and checks that it leaves nothing behind. */
async function demo(folder: string, before: readonly string[] = []): Promise<string> {
  const tmp = `${folder}/tmp`;
  const data = `${folder}/data`;
  for (const path of [tmp, data]) Deno.mkdirSync(path);
  const { stdout, stderr } = await run("unshare", [
    "--net",
    "--mount",
    "sh",
    "-c",
    SCRIPT,
    "sh",
    ...before,
    LAUNCHER,
  ], {
    env: { TMPDIR: tmp, XDG_DATA_HOME: data, PATH: `${folder}/bin:${Deno.env.get("PATH")}` },
    timeoutMs: 240_000,
  });
  assert.match(stdout, /packets sent: 0\nmounts left: 0\nprocesses left: 0\n$/, stdout + stderr);
  for (const path of [tmp, data]) assert.deepEqual([...Deno.readDirSync(path)], [], path);
  return stdout + stderr;
}

Deno.test("lux9 demo plays its steps on loopback, apart from the user's node", async () => {
  if (!skipUnless("lux9 demo", NAMESPACES) || !skipUnless("lux9 demo", WASMTIME)) return;
  await inFolder(async (folder) => {
    const said = await demo(folder);
    assert.match(said, /All steps worked\nexit 0/, said);
    assert.doesNotMatch(said, /paper|router|netcheck/);
    assert.match(said, /The demo uses (9pfuse|Lux9's own mount|commands)/);
    assert.match(
      said,
      /FUNCTION![^]*"tea",\s*"milk",\s*"bread"[^]*written under the lock[^]*Permission denied/,
    );
  });
});

Deno.test("lux9 demo works without Landlock, and says what is weaker there", async () => {
  const name = "lux9 demo without Landlock";
  if (!skipUnless(name, NAMESPACES) || !skipUnless(name, WASMTIME)) return;
  await inFolder(async (folder) => {
    const restrict = new URL("../../conditions/restrict.ts", import.meta.url).pathname;
    const said = await demo(folder, [Deno.execPath(), "run", "-A", "--no-config", restrict, "no-landlock"]);
    assert.match(said, /Without Landlock, the kernel cannot[^]*All steps worked\nexit 0/, said);
  });
});

Deno.test("a failed step fails lux9 demo, which still stops its nodes", async () => {
  if (!skipUnless("a failed step of lux9 demo", NAMESPACES)) return;
  await inFolder(async (folder) => {
    Deno.mkdirSync(`${folder}/bin`);
    // The other nodes get their invitation through cat.
    const cat = `#!/bin/sh\n[ "$1" = invitation ] || exec ${which("cat")} "$@"\necho garbled\n`;
    Deno.writeTextFileSync(`${folder}/bin/cat`, cat, { mode: 0o755 });
    const said = await demo(folder);
    assert.match(said, /\nexit 1\n[^]*The demo failed: the last command on beta/, said);
  });
});
