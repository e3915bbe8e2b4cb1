/** The server `net`: this machine's network as Plan 9's `/net`. docs/how-to/net.md describes its files. */
import type { Context, FileServer } from "lux9";
import { useResolver } from "./address.ts";
import { Conversations } from "./conversations.ts";
import { netFiles } from "./files.ts";
import { NodeChannel } from "./node_channel.ts";
import type { Allowed } from "./rights.ts";

let conversations: Conversations | undefined;

/** The option `allow` has the addresses of each user but the owner. */
export default function net({ stateFolder, owner, options }: Context): FileServer {
  conversations = new Conversations(stateFolder, owner.name, allowedIn(options));
  if (typeof options.handOverFd === "number") {
    const node = new NodeChannel(conversations, options.handOverFd);
    useResolver((name) => node.lookUp(name));
  }
  return netFiles(conversations, owner) as FileServer;
}

export function configure(options: Context["options"]): Promise<void> {
  return conversations!.allow(allowedIn(options));
}

function allowedIn({ allow = {} }: Context["options"]): Allowed {
  return new Map(Object.entries(allow as object));
}
