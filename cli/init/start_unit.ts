import { pause } from "../../lib/async/pause.ts";
import { holderOf, keeperOf } from "../../node/home/mod.ts";
import { exists } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { print } from "../base/output.ts";
import { connectToNode } from "../base/connect.ts";
import { commandUnit, managedUnit, systemctl, type Unit } from "./unit.ts";

/** A first start compiles the program, which takes minutes on a small machine. */
const START_MS = 600_000;
const RESTART_MS = 5000;
const LOOK_MS = 250;

/** `lux9 up` for a home that has a unit. False if it has none, or is in use. */
export async function upByUnit(home: string): Promise<boolean> {
  const unit = await managedUnit(home);
  if (unit === undefined || keeperOf(home) || exists(`${home}/lock`) && holderOf(home)) return false;
  await startUnit(home, unit);
  print(`Started the node by systemd, as ${unit.name}. Stop it with lux9 down`);
  return true;
}

/** Returns when the node serves. */
export async function startUnit(home: string, unit: Unit): Promise<void> {
  // Only root may start the system's unit, which starts again by itself after a failure.
  for (let ms = 0; unit.isSystem && ms < RESTART_MS && await stateOf(unit) === "activating"; ms += LOOK_MS) {
    await pause(LOOK_MS);
  }
  if (!unit.isSystem || await stateOf(unit) !== "active") await commandUnit(unit, "start");
  if (await awaitNode(home, unit)) return;
  throw new Exit(
    "failed",
    `The node has not started: see journalctl${unit.isSystem ? "" : " --user"} -u ${unit.name}`,
  );
}

/** False if the unit's process ends before the node serves, or the time is up. */
export async function awaitNode(home: string, unit: Unit): Promise<boolean> {
  for (const untilMs = performance.now() + START_MS; performance.now() < untilMs; await pause(LOOK_MS)) {
    await using tree = await connectToNode({ home }).catch(() => undefined);
    // The socket opens before the HTTP listeners, which make the authority.
    if (tree && await isStarted(tree).catch(() => false)) return true;
    if (["activating", "inactive", "failed"].includes(await stateOf(unit))) break;
  }
  return false;
}

/** A simple service is `active` while its process runs, and `activating` while it waits for a restart. */
export async function stateOf(unit: Unit): Promise<string> {
  return (await systemctl(unit, "is-active", unit.name)).text;
}

async function isStarted(tree: Awaited<ReturnType<typeof connectToNode>>): Promise<boolean> {
  const rows: { kind: string; state: string }[] = JSON.parse(await tree.readText("/proc.json"));
  return rows.every(({ kind, state }) => kind !== "service" || state === "running");
}
