/** `lux9 top` in a terminal of 80 columns without colour, on a node of a mesh. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { skipUnless } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { Terminal, TMUX } from "./tmux.ts";
import { LAUNCHER } from "../../os/mod.ts";

const MESH = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false, bytesPerSecond: 100000}\n';

Deno.test(
  "lux9 top follows a node",
  { ignore: !skipUnless("lux9 top", TMUX) },
  () =>
    inFolder(async (folder) => {
      await using stack = new AsyncDisposableStack();
      const on = (name: string, ...words: string[]) => ok(...words, "--home", `${folder}/${name}`);
      async function start(name: string): Promise<TestNode> {
        await Deno.mkdir(`${folder}/${name}`, { recursive: true });
        return stack.use(await TestNode.start({ home: `${folder}/${name}`, yaml: MESH, data: "volume" }));
      }
      const alpha = await start("alpha");
      const tree = stack.use(await Tree.dial(alpha.socket));
      const terminal = stack.use(await Terminal.open(folder, { NO_COLOR: "1" }));
      await terminal.type(
        `stty -g > before; ${LAUNCHER} top --home alpha; echo "exit $?"; stty -g | cmp - before`,
      );
      await terminal.shows(/1 Nodes: no mesh.*3 Servers: none.*4 Conflicts: none.*6 Advice: none.*q quit/s);

      await tree.writeFile("/data/plan.conflict-01234567-01234567", "x");
      for (let i = 0; i < 30; i++) await tree.mkdir(`/data/${i} \x1b[31m${"漢".repeat(40)}`);
      const busy = await terminal.shows(/state-data +worker.*Conflicts: 1.*data\/29 .*only one copy/s, "-e");
      assert.ok(!busy.includes("\x1b"), "neither colours nor a name's control characters reach the terminal");
      assert.equal(busy.split("\n").length, 24);
      assert.match(busy, /漢>$/m);

      await terminal.tmux("send-keys", "6");
      await terminal.shows(/Run: lux9 vault add data DIR/);
      await terminal.tmux("send-keys", "5", "Down", "Down");
      await terminal.shows(/5 Events: .* 3-23 of \d+$/m);
      await terminal.tmux("send-keys", "Escape", ";", "resize-window", "-x", "50", "-y", "12");
      assert.equal((await terminal.shows(/^1 Nodes.{43}$.*^6 Advice.*q quit/ms)).split("\n").length, 12);
      await terminal.tmux("resize-window", "-x", "80", "-y", "24");

      await on("alpha", "mesh", "init", "lab", "--name", "alpha");
      await start("beta");
      await on("beta", "join", (await on("alpha", "invite")).trim(), "--name", "beta");
      await on("alpha", "share", "data");
      await terminal.shows(/^alpha in lab.*1 of 1 other in reach.*beta +member +direct.*data +\/data/s);
      await until(
        "beta hears of the volume",
        async () => /subscribe data/.test(await on("beta", "mesh", "status")),
        30_000,
      );
      await on("beta", "subscribe", "data");
      const bytes = new Uint8Array(4 << 20);
      for (let at = 0; at < bytes.length; at += 65_536) {
        crypto.getRandomValues(bytes.subarray(at, at + 65_536));
      }
      await tree.writeFile("/data/large", bytes);
      await terminal.shows(/data +sending to beta .* so far/);
      assert.match(await on("alpha", "top"), /^alpha in lab.*^4 Conflicts: 1/ms);
      assert.deepEqual(
        (await alpha.errors()).filter(({ path }) => /^\/(mesh\/status|health|advice|proc)/.test(path ?? "")),
        [],
      );

      await alpha.stop();
      await terminal.shows(/^The node does not answer.*Nodes: unknown/s);
      await start("alpha");
      await terminal.shows(/^alpha in lab/);
      await terminal.tmux("send-keys", "q");
      await terminal.shows(/top --home.*\nexit 0\n\$$/s, "-J");
    }),
);
