import { served } from "../../9p/client/testing/served.ts";
import { type Address, errnoName, errnoOf, NONUNAME, Tree } from "../../9p/mod.ts";
import { parseConfig } from "../../node/config/mod.ts";
import { Exports } from "../../mesh/remote_trees/exports/exports.ts";
import { buildTree, SERVICE_KEYS } from "../../services/mod.ts";
import type { NodePolicies } from "../../node/policies/node_policies.ts";
import type { RunningServices } from "../../node/service/running_services.ts";
import { testUsers } from "../../node/users/testing/test_users.ts";

/** A node in this process, with the users ann and bob (staff), eve, none, and the peer node:beta. */
export interface RuledNode extends AsyncDisposable {
  readonly home: string;
  readonly config: ReturnType<typeof parseConfig>;
  readonly address: Address;
  readonly owner: Tree;
  readonly policies: NodePolicies;
  readonly services: RunningServices;
  as(user: string, aname?: string): Promise<Tree>;
  /** Makes these the rules of `/policies/p.yaml`. */
  rule(...rules: object[]): Promise<void>;
  text(path: string): Promise<string>;
}

const USERS = `
users: { ann: { uid: 7001, groups: [staff] }, bob: { uid: 7002, groups: [staff] }, eve: { uid: 7003 } }
`;
const EXPORT_ALL = "export: [{ path: /, to: [beta], write: true, compute: true }]\n";

/** The home is removed afterwards, unless it was given. Without an `export` in `yaml`, beta gets everything. */
export async function ruledNode(
  yaml = "mounts: [{ at: /data, mem: {} }]",
  given = "",
): Promise<RuledNode> {
  await using stack = new AsyncDisposableStack();
  const home = given || stack.use(tempFolder()).path;
  const config = parseConfig(
    USERS + (/^export:/m.test(yaml) ? "" : EXPORT_ALL) + yaml,
    "lux9.yaml",
    SERVICE_KEYS,
  );
  const users = testUsers(config);
  const tree = stack.adopt(
    await buildTree({ home, users, config }),
    (tree) => tree.close(),
  );
  tree.policies.setMesh(meshOf({ beta: "member" }));
  const peer = new Exports(config.export!).user("beta");
  const { address } = stack.use(
    await served(
      tree.server,
      { principals: users.principals, onError: tree.onError },
      (name) => name === peer.name ? peer : users.identify("trust", name, NONUNAME),
    ),
  );
  const owner = stack.use(await Tree.dial(address, { uname: "0" }));
  const kept = stack.move();
  return {
    home,
    config,
    address,
    owner,
    policies: tree.policies,
    services: tree.services,
    as: async (uname, aname) => kept.use(await Tree.dial(address, { uname, aname })),
    rule: (...rules) => owner.writeFile("/policies/p.yaml", JSON.stringify({ rules })),
    text: async (path) => new TextDecoder().decode(await owner.readFile(path)),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}

/** The facts of a mesh: the members' roles, and for each shared volume the members' access. */
export function meshOf(roles, shared = {}, formerNames = []) {
  return {
    roles: new Map(Object.entries(roles)),
    names: new Set([...Object.keys(roles), ...formerNames]),
    shared: new Map(Object.entries(shared).map(([name, access]) => [name, new Map(Object.entries(access))])),
  };
}

export function tempFolder(): Disposable & { path: string } {
  const path = Deno.makeTempDirSync({ prefix: "lux9-policies-" });
  return { path, [Symbol.dispose]: () => Deno.removeSync(path, { recursive: true }) };
}

/** `ok`, or the name of the errno. */
export function outcome(request: Promise<unknown>): Promise<string> {
  return request.then(() => "ok", (thrown) => errnoName(errnoOf(thrown)));
}

/** Makes directories (with a slash at the end) and files that everybody may read and write. */
export async function fill(tree: Tree, ...paths: string[]): Promise<void> {
  for (const path of paths) {
    await (path.endsWith("/") ? tree.mkdir(path, 0o777) : tree.writeFile(path, "text\n", 0o666));
  }
}
