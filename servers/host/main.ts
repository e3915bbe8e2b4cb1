/** The module of a mount with `host` and `isolated: true`. Owners stay numbers here: the node has the names. */
import { type FileServer, Principals } from "../../9p/mod.ts";
import { host } from "./host.ts";

export default function ({ options }: { options: { folder: string } }): FileServer {
  return host(options.folder, { principals: new Principals() }) as FileServer;
}
