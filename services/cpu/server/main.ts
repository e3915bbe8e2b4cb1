/** The server of `/cpu`. It runs unconfined, since it mounts and starts sandboxes; the jobs end with its process. */
import type { Context, FileServer } from "lux9";
import { Poller } from "../../../faces/fuse/mod.ts";
import { cpuFiles } from "./files.ts";
import { Jobs } from "./jobs.ts";
import { NodeLink } from "./node_link.ts";

export default function cpu({ stateFolder, owner }: Context): FileServer {
  const node = new NodeLink(stateFolder, new Poller({ hasClients: true }));
  return cpuFiles(new Jobs(stateFolder, node), owner) as FileServer;
}
