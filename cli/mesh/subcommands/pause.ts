import type { Command } from "../../base/command_line/command.ts";
import type { Tree } from "../../../9p/mod.ts";
import { meshStatusOf, orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { withMesh } from "../with_mesh.ts";
import { note, print, shellWord, visible } from "../../base/output.ts";
import { type ConnectOptions, withConnectOptions } from "../../base/connect.ts";
import { announceLosses } from "../../../services/jobs/announce_losses.ts";
import { findShare } from "../../../lib/text/mesh_names.ts";
import { TERMINAL } from "../../base/terminal_front_end.ts";

export function definePause(command: Command): void {
  withConnectOptions(command)
    .argument("[volume]", "pause only this shared volume")
    .details(`
Nothing is sent or received until lux9 mesh resume, also after a restart. What
changes meanwhile is exchanged then. A paused volume can be read and changed on
this node.

Examples:
  lux9 mesh pause
  lux9 mesh pause photos`)
    .action(async (volume: string | undefined, options: ConnectOptions) => {
      const words = volume === undefined ? ["pause"] : ["pause", volume];
      await withMesh(options, async (tree) => {
        const names = volume === undefined
          ? []
          : [findShare((await meshStatusOf(tree)).volumes, volume).name];
        await announceLosses(TERMINAL, tree, { kind: "mesh", words: ["pause", ...names] });
        await orderMesh(tree, words);
      });
      print(
        volume === undefined ? "Paused: lux9 mesh resume connects again" : visible(
          `The volume ${volume} is paused on this node. To continue: lux9 mesh resume ${shellWord(volume)}`,
        ),
      );
    });
}

export function defineResume(command: Command): void {
  withConnectOptions(command)
    .argument("[volume]", "resume this shared volume")
    .details("\nExamples:\n  lux9 mesh resume\n  lux9 mesh resume photos")
    .action((volume: string | undefined, options: ConnectOptions) =>
      withMesh(options, (tree) => resume(tree, volume))
    );
}

/** The mesh and its volumes are paused separately, so this names what stays paused. */
async function resume(tree: Tree, volume: string | undefined): Promise<void> {
  await orderMesh(tree, volume === undefined ? ["resume"] : ["resume", volume]);
  print(
    volume === undefined
      ? "Connecting to the other nodes: lux9 mesh peers shows them"
      : visible(`The volume ${volume} is resumed`),
  );
  const { state, volumes } = await meshStatusOf(tree);
  if (state === "paused") note("The whole mesh is still paused on this node: lux9 mesh resume");
  for (const { name, here } of volume === undefined ? volumes : []) {
    if (here?.isPaused) note(visible(`The volume ${name} stays paused: lux9 mesh resume ${shellWord(name)}`));
  }
}
