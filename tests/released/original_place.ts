/** Runs a node with a stored home at the path where the release had it, so that its folders and vaults are found. */
import { LAUNCHER } from "../../os/mod.ts";
import { run, which } from "../interop/command.ts";
import type { TestNode } from "../support/node.ts";

export const PLACE = "/srv/used";
const UNSHARE = ["--mount", "--net", "sh", "-ec"];
const MOUNT = `mount -t tmpfs none /srv; mkdir ${PLACE}; mount --bind "$0" ${PLACE}; exec "$@"`;

/** Why no folder can be mounted at `PLACE` here, or undefined. */
export async function placeMissing(): Promise<string | undefined> {
  if (LAUNCHER.startsWith("/srv/")) return "needs a checkout outside /srv";
  const isAllowed = Deno.uid() === 0 && which("unshare") && which("nsenter") &&
    (await run("unshare", [...UNSHARE, MOUNT, "/usr", "true"])).code === 0;
  return isAllowed ? undefined : `needs root and namespaces, to mount ${PLACE}`;
}

/** The words before a command that is to see `folder` at `PLACE`. */
export function atPlace(folder: string): string[] {
  return [which("unshare")!, ...UNSHARE, MOUNT, folder];
}

/** The arguments with which `nsenter` runs a command of Lux9 in the node's namespaces. */
export function besideNode(node: TestNode, words: readonly string[]): string[] {
  return [`--target=${node.pid}`, "--mount", "--net", LAUNCHER, "--home", node.home, ...words];
}
