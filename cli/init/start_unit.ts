import { pause } from "../../lib/async/pause.ts";
import { holderOf, keeperOf } from "../../node/home/mod.ts";
import { exists } from "../../os/mod.ts";
import { Exit } from "../exit.ts";
import { print } from "../output.ts";
import { reach } from "../reach.ts";
import { commandUnit, managedUnit, systemctl, type Unit } from "./unit.ts";

const START_MS = 120_000;
const LOOK_MS = 100;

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
  // Only root may start the system's unit, which may be starting already.
  if (!unit.isSystem || (await systemctl(unit, "is-active", unit.name)).code !== 0) {
    await commandUnit(unit, "start");
  }
  for (const untilMs = performance.now() + START_MS; performance.now() < untilMs; await pause(LOOK_MS)) {
    await using tree = await reach({ home }).catch(() => undefined);
    // The socket opens before the HTTP listeners, which make the authority.
    if (tree && await isStarted(tree)) return;
  }
  throw new Exit(
    "failed",
    `The node has not started: see journalctl${unit.isSystem ? "" : " --user"} -u ${unit.name}`,
  );
}

async function isStarted(tree: Awaited<ReturnType<typeof reach>>): Promise<boolean> {
  const rows: { kind: string; state: string }[] = JSON.parse(await tree.readText("/proc.json"));
  return rows.every(({ kind, state }) => kind !== "service" || state === "running");
}
