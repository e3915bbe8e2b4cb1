/**
 * What 1,000 rules, the audit log and a quota add to a request. The node's tree is called directly, since a socket's
 * noise is larger than the differences. The trees take turns, and the fastest round of each counts.
 * `--before DIR` adds the tree of another checkout. `--volume` uses a volume in place of memory, and adds a quota.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { type FileServer, NONUNAME, O, type RequestContext, S } from "../../../9p/mod.ts";
import { parseConfig } from "../../../node/config/mod.ts";
import { Exports } from "../../../mesh/remote_trees/exports/exports.ts";
import { buildTree } from "../../../services/mod.ts";
import { loadUsers } from "../../../node/users/mod.ts";

const { before, volume } =
  parseArgs({ options: { before: { type: "string" }, volume: { type: "boolean" } } }).values;
const ROUNDS = volume ? 50 : 150;
const FILES = 40;
const MOUNTS = volume ? "" : "mounts: [{ at: /data, mem: {} }]\n";
const DIR = ["data", "team", "p7", "src"];
const users = loadUsers({ users: { ann: { uid: 7001, groups: ["staff"] } }, groups: {} });
const { signal } = new AbortController();
const CALLS: Record<string, RequestContext> = {
  owner: { user: users.owner, signal },
  user: { user: users.identify("trust", "ann", NONUNAME), signal },
  peer: { user: new Exports([{ path: "/data", to: ["b"], write: true, compute: false }]).user("b"), signal },
};
/** All are about those who ask, and near their path. None decides, so the permission bits are checked too. */
const RULES = Array.from({ length: 1000 }, (_, i) => ({
  deny: ["read", "write"],
  who: "everyone",
  path: [`/data/team/p${i}/secret`, `/data/**/*.x${i}`, `/data/*/p7/k${i}*`, `/**/private${i}`][i % 4],
}));
const SETUPS: Record<string, { config?: string; files?: Record<string, unknown> }> = {
  ...before !== undefined && { before: {} },
  "owner not audited": { config: "audit: { owner: false }" },
  default: {},
  "1,000 rules": { files: { "policies.d/p.yaml": { rules: RULES } } },
  ...volume && { quota: { files: { "quotas.json": { volumes: { data: { bytes: 2 ** 40 } } } } } },
};

type Server = Required<FileServer<object>>;
const data = new Uint8Array(100);

/** Each does something to the file of that name, and says how many 9P requests that would be. */
const WORK: Record<
  string,
  (server: Server, root: object, name: string, call: RequestContext) => Promise<number>
> = {
  async "walk, create, write, clunk"(server, root, name, call) {
    const what = { mode: S.IFREG | 0o666, uid: call.user.name };
    const { node, handle } = await server.create(
      await walk(server, root, DIR, call),
      name,
      what,
      O.WRONLY,
      call,
    );
    await server.write(node, handle, 0, data, call);
    await server.close(node, handle, call);
    return 4;
  },
  async "walk, open, read, clunk"(server, root, name, call) {
    const node = await walk(server, root, [...DIR, name], call);
    const handle = await server.open(node, O.RDONLY, call);
    await server.read(node, handle, 0, data, call);
    await server.close(node, handle, call);
    return 4;
  },
  async "walk of 5 names"(server, root, name, call) {
    await walk(server, root, [...DIR, name], call);
    return 1;
  },
};

async function walk(
  server: Server,
  node: object,
  names: readonly string[],
  call: RequestContext,
): Promise<object> {
  for (const name of names) node = await server.walk(node, name, call);
  return node;
}

await using stack = new AsyncDisposableStack();
const trees: { setup: string; server: Server; root: object }[] = [];
for (const [setup, { config = "", files = {} }] of Object.entries(SETUPS)) {
  const home = stack.adopt(
    Deno.makeTempDirSync({ prefix: "lux9-bench-" }),
    (home) => Deno.remove(home, { recursive: true }),
  );
  Deno.mkdirSync(`${home}/policies.d`);
  for (const [name, value] of Object.entries(files)) {
    Deno.writeTextFileSync(`${home}/${name}`, JSON.stringify(value));
  }
  const build: typeof buildTree = setup === "before"
    ? (await import(resolve(before!, "services/mod.ts"))).buildTree
    : buildTree;
  // Older checkouts need `status`.
  const options = { home, users, config: parseConfig(MOUNTS + config), status: () => ({}) };
  const tree = await build(options);
  stack.defer(() => tree.close());
  const server = tree.server as Server;
  const root = await server.attach("", CALLS.owner);
  let dir = await server.walk(root, DIR[0], CALLS.owner);
  for (const name of DIR.slice(1)) {
    dir = await server.make(dir, name, { mode: S.IFDIR | 0o777, uid: users.owner.name }, CALLS.owner);
  }
  trees.push({ setup, server, root });
}

const best: Record<string, Record<string, number>> = {};
for (let round = 0; round < ROUNDS; round++) {
  for (const { setup, server, root } of trees) {
    for (const [who, call] of Object.entries(CALLS)) {
      for (const [name, work] of Object.entries(WORK)) {
        const startMs = performance.now();
        let requests = 0;
        for (let i = 0; i < FILES; i++) requests += await work(server, root, `${who}-${round}-${i}.ts`, call);
        const row = best[`${who}: ${name}`] ??= {};
        row[setup] = Math.min(
          row[setup] ?? Infinity,
          Number(((performance.now() - startMs) * 1000 / requests).toFixed(2)),
        );
      }
    }
    // The volume's Worker and the audit log catch up.
    await new Promise((done) => setTimeout(done, volume ? 20 : 0));
  }
}
console.log("µs a request");
console.table(best);
