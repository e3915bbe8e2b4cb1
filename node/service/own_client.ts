import { Client, type User } from "../../9p/mod.ts";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import type { ServiceContext } from "./declaration.ts";

/** A client of the node's own tree, once the node has started. `address` names it in logs. */
export function ownClient(node: Pick<ServiceContext, "serve">, address: string, user: User): Promise<Client> {
  const [near, far] = duplexPair();
  node.serve(far, { address, strict: false, identify: () => user });
  return Client.start(near);
}
