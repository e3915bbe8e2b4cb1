import { Tree } from "../../9p/mod.ts";
import { ask } from "../../cli/agreed/ask.ts";
import { socketOf } from "../../node/home/mod.ts";
import { type RunningNode, startNode } from "../../services/mod.ts";

/** A node in this process, with a client of its owner. */
export class LocalNode implements AsyncDisposable {
  tree!: Tree;
  #node: RunningNode | undefined;

  constructor(readonly home: string) {}

  async start(yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n'): Promise<this> {
    await Deno.mkdir(this.home, { recursive: true });
    await Deno.writeTextFile(`${this.home}/lux9.yaml`, yaml);
    this.#node = await startNode({ home: this.home, listen: [], version: "test" });
    this.tree = await treeOf(this.home);
    return this;
  }

  async stop(): Promise<void> {
    const node = this.#node;
    this.#node = undefined;
    if (node) await this.tree[Symbol.asyncDispose]().finally(() => node.stop());
  }

  async text(path: string): Promise<string> {
    return new TextDecoder().decode(await this.tree.readFile(path));
  }

  async final(path: string): Promise<string> {
    return atob((await ask(this.tree, { kind: "read", path })).data);
  }

  async state(path: string): Promise<string> {
    await using file = await this.tree.walk(path);
    return new TextDecoder().decode(await file.getxattr("user.lux9.state"));
  }

  async names(path: string): Promise<string[]> {
    return (await Array.fromAsync(this.tree.list(path), ({ name }) => name)).sort();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

export function treeOf(home: string): Promise<Tree> {
  return Tree.dial({ net: "unix", path: socketOf(home) }, {});
}
