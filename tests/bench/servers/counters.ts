import { Tree } from "../../../9p/mod.ts";
import { askServers } from "../../../faces/client/control/mod.ts";
import { counterSource } from "../../../services/hosting/swap/testing/counter.ts";
import { TestNode } from "../../support/node.ts";

export interface Counters extends AsyncDisposable {
  readonly home: string;
  readonly tree: Tree;
  status(name: string): Promise<{ pid: number; sparePid?: number }>;
}

/** A node with a small TypeScript server at /NAME for each name. Its source is NAME.ts in the home. */
export async function startCounters(
  servers: Record<string, { isDurable?: boolean; spare?: boolean }>,
): Promise<Counters> {
  await using stack = new AsyncDisposableStack();
  const { home, socket } = stack.use(await TestNode.start());
  const tree = stack.use(await Tree.dial(socket));
  for (const [name, { isDurable, spare }] of Object.entries(servers)) {
    const module = `${home}/${name}.ts`;
    await Deno.writeTextFile(module, counterSource("first", { isDurable }));
    await askServers(tree, ["add", name, JSON.stringify({ module, at: `/${name}`, spare })]);
  }
  const kept = stack.move();
  return {
    home,
    tree,
    status: async (name) =>
      JSON.parse(new TextDecoder().decode(await tree.readFile(`/proc/${name}/status.json`))),
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  };
}
