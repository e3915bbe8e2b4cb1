import { type Duplex, type Listener, Tree, type User } from "../../9p/mod.ts";
import { ownClient } from "../../node/service/own_client.ts";

/** The two files that the observer may read. The guard refuses it every other file, and every change. */
const SCOPES = ["/health.json", "/log/errors"].map((path) => ({ path, write: false }));

/** Runs `act` with a client of the node's own tree, as the observer. */
export async function asObserver<T>(
  node: { readonly owner: User; serve(duplex: Duplex, who: Listener): void },
  act: (tree: Tree) => Promise<T>,
): Promise<T> {
  const user: User = { ...node.owner, scopes: SCOPES, isDelegated: true, isObserver: true };
  await using client = await ownClient(node, "observer", user);
  return await act(await Tree.attach(client, { uname: user.name }));
}
