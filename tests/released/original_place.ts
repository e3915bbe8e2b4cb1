/** Runs a node with a stored home at the path where the release had it, so that its folders and vaults are found. */
import { LAUNCHER } from "../../os/mod.ts";
import { run, which } from "../interop/command.ts";
import type { TestNode } from "../support/node.ts";

export const PLACE = "/srv/used";
const UNSHARE = ["--mount", "--net", "sh", "-ec"];
const MOUNT = `mount -t tmpfs none /srv; mkdir ${PLACE}; mount --bind "$0" ${PLACE}; exec "$@"`;
const ADD_ADDRESS = `ip link add eth0 type veth peer name eth1; ip address add 10.9.0.1/24 dev eth0
for link in lo eth0 eth1; do ip link set $link up; done; exec "$@"`;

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

/** The same, in a network with the address at which the nodes of a stored mesh look for each other. */
export function atPlaceAndAddress(folder: string): string[] {
  return [...atPlace(folder), "sh", "-ec", ADD_ADDRESS, "sh"];
}

/** The words before a command that is to run in the node's namespaces. */
export function inNamespacesOf(node: TestNode): string[] {
  return [which("nsenter")!, `--target=${node.pid}`, "--mount", "--net"];
}

/** The arguments with which `nsenter` runs a command of Lux9 in the node's namespaces. */
export function besideNode(node: TestNode, words: readonly string[]): string[] {
  return [`--target=${node.pid}`, "--mount", "--net", LAUNCHER, "--home", node.home, ...words];
}
