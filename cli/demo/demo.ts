import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { print, shellWord } from "../base/output.ts";
import { playScript } from "./script.ts";
import { Stage } from "./stage.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export function define(command: Command): void {
  command
    .details(`
Starts three nodes in a temporary folder. They listen only on this machine's
loopback address, and your own node is not touched. The demo mounts the tree,
runs a translator, merges a document and holds a lock. It prints and explains
each command, and shows the results.

On a terminal, the mesh then keeps running until you press Ctrl-C. When the demo
ends, it stops the nodes and removes their folder.

Examples:
  lux9 demo
  lux9 demo | cat     ends after the last step`)
    .action(demo);
}

async function demo(): Promise<void> {
  const aborter = new AbortController();
  const stopped = new Promise((resolve) => aborter.signal.addEventListener("abort", resolve));
  const stop = (): void => aborter.abort(new Exit("interrupted", "The demo was stopped"));
  for (const signal of SIGNALS) Deno.addSignalListener(signal, stop);
  try {
    await using stage = new Stage(aborter.signal);
    await playScript(stage);
    if (!Deno.stdin.isTerminal() || !Deno.stdout.isTerminal()) return stage.heading("All steps worked");
    await offerMesh(stage);
    await stopped;
    print("\nStopping the nodes");
  } finally {
    for (const signal of SIGNALS) Deno.removeSignalListener(signal, stop);
  }
}

async function offerMesh(stage: Stage): Promise<void> {
  stage.heading("All steps worked. The mesh keeps running until you press Ctrl-C");
  await stage.run("gamma", "lux9 up --detach");
  await stage.runAndShow("alpha", "lux9 open --print");
  const home = shellWord(stage.homeOf("alpha"));
  print(`
That link opens alpha's web UI. It works once, within two minutes.
In another terminal, you can get a new link, or run any other command:
  lux9 --home ${home} open
  lux9 --home ${home} mesh status
Files that you put into these nodes are deleted when the demo ends.`);
}
