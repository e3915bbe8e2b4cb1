import { Tree as Client } from "../../9p/mod.ts";
import { type Change, type Config, parseConfig } from "../../node/config/mod.ts";
import { prepareHome, socketOf } from "../../node/home/mod.ts";
import { buildTree, type NodeTree } from "../tree.ts";
import { loadUsers } from "../../node/users/mod.ts";
import { SERVICE_KEYS } from "../declared.ts";

export interface LiveNode extends AsyncDisposable {
  readonly home: string;
  readonly tree: NodeTree;
  readonly client: Client;
  read(path: string): Promise<string>;
  write(path: string, text: string): Promise<unknown>;
  json(path: string): Promise<ReturnType<typeof JSON.parse>>;
  parse(yaml: string): Config;
  plan(yaml: string): Promise<Change[]>;
  /** Returns the plan's sentences. */
  apply(yaml: string): Promise<string[]>;
}

/** A node in this process, with a client of its owner. Its home has the folders a, b and c, each with the file `name`. */
export async function liveNode(yaml = ""): Promise<LiveNode> {
  await using stack = new AsyncDisposableStack();
  const home = await Deno.makeTempDir({ prefix: "lux9-live-" });
  stack.defer(() => Deno.remove(home, { recursive: true }));
  prepareHome(home);
  for (const name of ["a", "b", "c"]) {
    Deno.mkdirSync(`${home}/${name}/sub`, { recursive: true });
    for (const file of ["name", "sub/name", `only-${name}`]) {
      Deno.writeTextFileSync(`${home}/${name}/${file}`, name);
    }
  }
  const parse = (text: string) => parseConfig(text, "lux9.yaml", SERVICE_KEYS);
  const config = parse(yaml);
  const tree = await buildTree({
    home,
    config,
    users: loadUsers(config),
    launch: { listen: [], version: "test" },
  });
  stack.defer(tree.close);
  const client = stack.use(await Client.dial({ net: "unix", path: socketOf(home) }));
  const read = async (path: string) => new TextDecoder().decode(await client.readFile(path));
  const plan = (text: string): Promise<Change[]> => tree.services.verify(parse(text));
  const kept = stack.move();
  return {
    home,
    tree,
    client,
    read,
    plan,
    parse,
    write: (path: string, text: string) => client.writeFile(path, new TextEncoder().encode(text)),
    json: async (path: string) => JSON.parse(await read(path)),
    async apply(text: string): Promise<string[]> {
      const changes = await plan(text);
      await tree.services.apply(parse(text));
      return changes.map(({ text }) => text);
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}
