/**
 * Three nodes draw numbers under `lux9 lock`, from a file in a synced folder and from one in a mounted volume. Between the
 * commands, nodes are cut off, stopped and killed. `LUX9_SEED` chooses the faults, and `LUX9_COMMANDS` the number of commands.
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { socketOf } from "../../../node/home/mod.ts";
import { seeded } from "../../../state/disk/random.ts";
import { mountOwn, rigMissing } from "../../interop/fuse/rig.ts";
import { interopTest } from "../../interop/interop_test_case.ts";
import { amount } from "../../support/form.ts";
import { Lab, type LabNode } from "../lab.ts";
import { networkMissing } from "../network.ts";
import { formVoters } from "./agreed.ts";

const SEED = Number(Deno.env.get("LUX9_SEED") || 1);
const COMMANDS = Number(Deno.env.get("LUX9_COMMANDS") || amount(4, 300));
const VOLUMES = ["office", "data"];
const FAULTS = ["cut", "stop", "kill", "pause"] as const;
/** A fault lasts into the next command for up to this long. */
const FAULT_MS_MAX = 2000;
/** Every other command replaces the files instead of writing into them, as editors do. */
const DRAW = `for file; do
  n=$(($(cat "$file") + 1)); echo $n
  if [ $((n % 2)) = 0 ]; then echo $n >"$file"; else echo $n >"$file.new"; mv "$file.new" "$file"; fi
done`;

interopTest(
  `${COMMANDS} commands under one lock draw no number twice (seed ${SEED})`,
  await networkMissing() ?? rigMissing(),
  async () => {
    await using lab = await Lab.start(["alpha", "beta", "gamma"]);
    const [first, ...others] = lab.nodes;
    const folderOf = (node: LabNode) => `${node.home}-files/office`;
    await formVoters(lab);
    await Deno.mkdir(folderOf(first), { recursive: true });
    await first.run("share", folderOf(first), "--sync");
    await first.run("share", "data");
    await using mounts = new AsyncDisposableStack();
    const files = new Map<LabNode, string[]>();
    for (const node of lab.nodes) {
      if (node !== first) {
        await lab.subscribe(node);
        await Deno.mkdir(folderOf(node), { recursive: true });
        await node.run("subscribe", "office", "--sync", folderOf(node));
      }
      const { directory } = mounts.use(await mountOwn(`unix!${socketOf(node.home)}`, []));
      files.set(node, [`${folderOf(node)}/last`, `${directory}/data/last`]);
    }
    const locked = (node: LabNode, script: string) =>
      node.run("lock", "--wait", "3m", "numbers", "--", "sh", "-ec", script, "sh", ...files.get(node)!);
    await locked(others[0], 'for file; do echo 0 >"$file"; done');

    const random = seeded(SEED);
    const pick = <T>(from: readonly T[]) => from[random.below(from.length)];
    let faults = 0;
    for (let number = 1; number <= COMMANDS;) {
      // A short run has each fault once.
      const fault = faults < FAULTS.length || random.chance(0.4)
        ? FAULTS[faults++ % FAULTS.length]
        : undefined;
      const writer = pick(lab.nodes);
      const reader = pick(lab.nodes.filter((node) => node !== writer));
      const victim = fault === "pause" ? writer : pick([writer, writer, ...lab.nodes]);
      const lastsMs = random.below(FAULT_MS_MAX);
      const draw = async (node: LabNode, before = "") => {
        const story = `${node.name} after ${writer.name}, with the fault ${fault} on ${victim.name}`;
        assert.equal(await locked(node, before + DRAW), `${number}\n${number}\n`, story);
        number++;
      };
      const pausing = VOLUMES.map((name) =>
        `${writer.launcher} --home ${writer.home} mesh pause ${name} >/dev/null 2>&1\n`
      ).join("");

      // A change usually leaves before any other fault can begin. This one is certain to make it late.
      await draw(writer, fault === "pause" ? pausing : "");
      if (fault === "cut") await lab.network.isolate(victim.host);
      else if (fault && fault !== "pause") await victim.stop(fault === "kill" ? "SIGKILL" : "SIGTERM");
      const healed = (async () => {
        if (fault) await sleep(lastsMs);
        if (fault === "cut") await lab.network.heal();
        else if (fault === "pause") {
          await Promise.all(VOLUMES.map((name) => victim.run("mesh", "resume", name)));
        } else if (fault) await victim.start();
      })();
      // A command fails at once if its own node is down.
      if (!reader.isRunning) await healed;
      await draw(reader).finally(() => healed);
    }
    console.log(`  ${COMMANDS} commands, ${faults} faults`);
  },
);
