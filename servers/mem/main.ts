/** The module of a mount with `mem` and `isolated: true`. */
import type { FileServer } from "../../9p/mod.ts";
import { mem } from "../../9p/memory/mod.ts";

export default function ({ owner, options }: {
  owner: { name: string; group: string };
  options: { bytesMax?: number };
}): FileServer {
  return mem({ uid: owner.name, gid: owner.group, bytesMax: options.bytesMax }) as FileServer;
}
