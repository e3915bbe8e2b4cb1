/** Two nodes for tests: one that exports files, and one that shows the trees of others. */
import { type Served, served } from "../../../../9p/client/testing/served.ts";
import { type FileServer, type RequestContext, Tree, type User } from "../../../../9p/mod.ts";
import { Namespace } from "../../../../namespace/mod.ts";
import { parseConfig } from "../../../../node/config/mod.ts";
import { Exports } from "../../exports/exports.ts";
import { FileServers } from "../../../../node/mounts/file_servers.ts";
import { buildTree } from "../../../../services/tree.ts";
import { testUsers } from "../../../../node/users/testing/test_users.ts";
import { type PeerTree, type PeerTrees, peerTrees } from "../peer_trees.ts";

export const users = testUsers({ users: {}, groups: {} });
export const owned = { uid: users.owner.name, gid: [...users.owner.groups][0] };
export const call: RequestContext = { user: users.owner, signal: new AbortController().signal };
export const presence = (): ReturnType<PeerTree["presence"]> => ({ isThere: true, sinceMs: 0 });
const ann: User = { name: "ann", groups: new Set(["ann"]), standing: "claimed" };

/** The node alpha, which exports /data to beta. */
export async function alpha(): Promise<Served> {
  const home = await Deno.makeTempDir({ prefix: "lux9-alpha-" });
  const config = parseConfig(
    "mounts: [{at: /data, mem: {}}]\nexport: [{path: /data, to: [beta], write: true}]",
  );
  const tree = await buildTree({ home, config, users });
  const beta = new Exports(config.export!).user("beta");
  const service = await served(tree.server, { principals: users.principals }, () => beta);
  return {
    ...service,
    async [Symbol.asyncDispose]() {
      await service[Symbol.asyncDispose]();
      await tree.close();
      await Deno.remove(home, { recursive: true });
    },
  };
}

export interface Beta extends AsyncDisposable {
  readonly peers: PeerTrees;
  readonly servers: FileServers;
  readonly namespace: Namespace;
  readonly owner: Tree;
  readonly ann: Tree;
  readonly hidden: string[];
}

export async function beta(idleMs?: number): Promise<Beta> {
  const stack = new AsyncDisposableStack();
  const servers = new FileServers(users);
  stack.defer(() => servers.closeAll());
  const namespace = new Namespace(owned, (server) => servers.close(server));
  const hidden: string[] = [];
  const peers = peerTrees(
    { namespace, servers, users, owned, call },
    (name, by) => hidden.push(`${name} ${by}`),
    idleMs,
  );
  const service = stack.use(
    await served(
      namespace.server as FileServer,
      { principals: users.principals },
      (uname) => uname === "ann" ? ann : users.owner,
    ),
  );
  const owner = stack.use(await Tree.dial(service.address, { uname: "owner" }));
  const other = stack.use(await Tree.dial(service.address, { uname: "ann" }));
  return {
    peers,
    servers,
    namespace,
    hidden,
    owner,
    ann: other,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}
