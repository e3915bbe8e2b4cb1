import type { Command } from "../command_line/command.ts";
import { control } from "../control.ts";
import { Exit } from "../exit.ts";
import { checkHome, homeOf } from "../home.ts";
import { checkVolumeName, removeVolume, takeHome } from "../../node/home/mod.ts";
import { print } from "../output.ts";
import { type Where, withWhere } from "../reach.ts";

interface Options extends Where {
  yes?: boolean;
}

export function defineRemove(command: Command): void {
  withWhere(command)
    .argument("<name>", "the volume's name")
    .option("--yes", "confirm that its files, history and snapshots are deleted permanently")
    .details(`
A volume in use cannot be deleted: unmount it first, or stop the node. Its entry under "volumes" in lux9.yaml goes too.
One that "mounts" there names is created again, empty, at the next start or lux9 apply.

Examples:
  lux9 unmount /vol/notes && lux9 volume rm notes --yes`)
    .action(remove);
}

async function remove(name: string, { yes, ...where }: Options): Promise<void> {
  checkVolumeName(name);
  if (!yes) {
    throw new Exit(
      "usage",
      `This deletes all files, history and snapshots of ${name} permanently: pass --yes`,
    );
  }
  if (where.addr !== undefined) await control(["volume", "rm", name], where);
  else await removeHere(name, where);
  print(`Deleted the volume ${name}`);
}

/** Removes the volume through the running node, or directly if none runs. */
async function removeHere(name: string, where: Where): Promise<void> {
  const home = homeOf(where.home);
  checkHome(home);
  const taken = await takeHome(home);
  if (taken.by === "command") throw taken.busy;
  if (taken.by === "node") return await control(["volume", "rm", name], where);
  try {
    await removeVolume(home, name);
  } finally {
    taken.lock.release();
  }
}
