import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { within } from "../../../lib/async/pause.ts";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { skipUnless } from "../../../tests/support/skip.ts";
import { eventually } from "../../../tests/support/slowness.ts";

const NAME = "a command fails when it is blocked on a share that hangs, and only then";
const BINDFS = {
  reason: "it needs root and bindfs",
  isThere: () => Deno.uid() === 0 && spawnSync("bindfs", ["--version"]).status === 0,
};

/** Runs `code` as a command with this argument, and returns its exit code and its errors. */
async function watched(word: string, code: string): Promise<[number, string]> {
  const script = `import { watchShares } from ${JSON.stringify(import.meta.resolve("./watch_shares.ts"))};
    const path = ${JSON.stringify(word)};
    watchShares("vault history", { words: [path], stallMs: 2000 });
    ${code};
    Deno.exit(0);`;
  const output = await within(60_000, new Deno.Command(Deno.execPath(), { args: ["eval", script] }).output());
  assert.ok(output, `This has not ended: ${code}`);
  return [output.code, new TextDecoder().decode(output.stderr)];
}

Deno.test(NAME, async () => {
  if (!skipUnless(NAME, BINDFS)) return;
  const root = await Deno.realPath(await Deno.makeTempDir());
  const share = `${root}/share`;
  for (const path of [`${root}/server`, share]) await Deno.mkdir(path);
  const server = spawn("bindfs", ["-f", `${root}/server`, share]);
  const ended = once(server, "exit");
  try {
    await eventually(() => mountedAt(share) !== undefined);
    Deno.writeTextFileSync(`${root}/server/lock`, "");
    // This one freezes the share while it has a file open there, which its exit must close.
    const holding = watched(
      root,
      `const file = Deno.openSync(path + "/share/lock"); Deno.kill(${server.pid}, "SIGSTOP");
      while (!/^State:.T/m.test(Deno.readTextFileSync("/proc/${server.pid}/status")));
      Deno.statSync(path + "/share/d"); file.close()`,
    );
    await eventually(() => /^State:\s+T/m.test(Deno.readTextFileSync(`/proc/${server.pid}/status`)));
    const [unrelated, ...blocked] = await Promise.all([
      watched(root, `Deno.stat(path + "/share/a"); await new Promise((done) => setTimeout(done, 4000))`),
      watched(root, `Deno.statSync(path + "/share/b")`),
      watched(`${share}/c`, "await Deno.stat(path)"),
      holding,
    ]);
    assert.deepEqual(unrelated, [0, ""]);
    for (const [code, errors] of blocked) {
      assert.equal(code, 1, errors);
      assert.ok(errors.includes("no progress for 2 s") && errors.includes(share), errors);
    }
  } finally {
    Deno.kill(server.pid!, "SIGCONT");
    // A process that has ended may have left a file open for a moment.
    spawnSync("umount", ["--lazy", share]);
    await ended;
    await Deno.remove(root, { recursive: true });
  }
});
