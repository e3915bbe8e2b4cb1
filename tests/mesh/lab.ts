/** Real nodes, each on a host of its own, with the commands as people type them. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import type { MeshStatus } from "../../services/mesh/mod.ts";
import { run } from "../interop/command.ts";
import type { Said } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";
import { Network } from "./network.ts";
import { LAUNCHER } from "../../os/mod.ts";

/** A command may wait for several stages that have stalled. */
const COMMAND_MS = 240_000;

export interface LabOptions {
  /** What `lux9.yaml` of a node says. */
  readonly yaml?: string;
  /** Default: the one of the node's name. */
  readonly host?: string;
  /** The launcher of another version of Lux9. */
  readonly launcher?: string;
  /** The most neighbours of a node. With 2, a few nodes form a ring in the order of their keys. */
  readonly degree?: 2 | 4;
}

/** A node on its host. It can be ended and started again; home and host stay. */
export class LabNode {
  #running: TestNode | undefined;
  /** Runs the node and its commands. Another one, set while the node is stopped, is an upgrade. */
  launcher: string;

  constructor(readonly lab: Lab, readonly name: string, readonly options: LabOptions) {
    this.launcher = options.launcher ?? LAUNCHER;
  }

  get host(): string {
    return this.options.host ?? this.name;
  }

  get home(): string {
    return `${this.lab.network.folder}/${this.name}`;
  }

  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  get node(): TestNode {
    if (this.#running === undefined) throw new Error(`${this.name} does not run`);
    return this.#running;
  }

  /** `program` stands in front of the launcher and its words. */
  async start(program: readonly string[] = [], { startMs }: { startMs?: number } = {}): Promise<void> {
    await Deno.mkdir(this.home, { recursive: true });
    const { yaml, degree } = this.options;
    const env = degree && { LUX9_TEST_DEGREE: String(degree) };
    const before = [...this.lab.network.on(this.host), ...program];
    const { home, launcher } = this;
    this.#running = await TestNode.start({ home, yaml, data: "volume", before, launcher, env, startMs });
  }

  async stop(signal: Deno.Signal = "SIGTERM"): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    await running?.stop(signal);
  }

  /** A command that is to succeed; says what it printed. */
  async run(...words: string[]): Promise<string> {
    const { code, out, err } = await this.try(...words);
    assert.equal(code, 0, `${this.name}: lux9 ${words.join(" ")}: ${out}${err}`);
    return out;
  }

  /** Runs on the node's host, as a command on a stopped home starts a node for itself. */
  async try(...words: string[]): Promise<Said> {
    const [program, ...args] = [
      ...this.lab.network.on(this.host),
      this.launcher,
      "--home",
      this.home,
      ...words,
    ];
    const { code, stdout, stderr } = await run(program, args, { timeoutMs: COMMAND_MS });
    return { code, out: stdout, err: stderr };
  }

  /** A connection of the owner. */
  tree(): Promise<Tree> {
    return Tree.dial(this.node.socket);
  }

  async status(): Promise<MeshStatus> {
    return JSON.parse(await this.node.asOwner((client) => client.get(client.root, "mesh", "status.json")));
  }

  /** How it reaches another member, as `direct`. */
  async wayTo(name: string): Promise<string | undefined> {
    return (await this.status()).members.find((member) => member.name === name)?.way;
  }
}

export class Lab implements AsyncDisposable {
  readonly #nodes = new Map<string, LabNode>();

  private constructor(readonly network: Network) {}

  /** Nodes that run and are in no mesh. */
  static async start(names: readonly string[], options: LabOptions = {}): Promise<Lab> {
    const lab = new Lab(await Network.make(names));
    try {
      for (const name of names) await lab.add(name, options);
      return lab;
    } catch (thrown) {
      await lab[Symbol.asyncDispose]();
      throw thrown;
    }
  }

  /** Nodes that are one mesh, whose first one shares `/data` with all others. */
  static async meshed(names: readonly string[], options: LabOptions = {}): Promise<Lab> {
    const lab = await Lab.start(names, options);
    try {
      const [first, ...others] = lab.nodes;
      await first.run("mesh", "init", "lab", "--name", first.name);
      const line = (await first.run("invite", "--uses", "100")).trim();
      for (const other of others) await other.run("join", line, "--name", other.name);
      await first.run("share", "data");
      for (const other of others) await lab.subscribe(other);
      await lab.allMeet();
      return lab;
    } catch (thrown) {
      await lab[Symbol.asyncDispose]();
      throw thrown;
    }
  }

  get nodes(): LabNode[] {
    return [...this.#nodes.values()];
  }

  node(name: string): LabNode {
    return this.#nodes.get(name)!;
  }

  /** A node on a host that is there. */
  async add(name: string, options: LabOptions = {}, program: readonly string[] = []): Promise<LabNode> {
    const node = new LabNode(this, name, options);
    this.#nodes.set(name, node);
    await node.start(program);
    return node;
  }

  /** Ends a node for good. Its host stays. */
  async drop(node: LabNode): Promise<void> {
    this.#nodes.delete(node.name);
    await node.stop();
    await Deno.remove(node.home, { recursive: true });
  }

  /** Takes a copy of `/data`, which the node hears of soon after it has joined. */
  async subscribe(node: LabNode): Promise<void> {
    await until(
      `${node.name} hears of the volume`,
      async () => (await node.status()).volumes.length > 0,
      30_000,
    );
    await node.run("subscribe", "data");
  }

  /** Waits until every node reaches all others, some way or only directly. Says how long that took, ms. */
  async allMeet(ms = 10_000, ways: readonly string[] = ["direct"]): Promise<number> {
    return await until("all members meet", async () => {
      const seen = await Promise.all(this.nodes.map((node) => node.status()));
      return seen.every(({ members }) =>
        members.length === this.#nodes.size &&
        members.every(({ way }) => way === "self" || ways.includes(way))
      );
    }, ms);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop("SIGKILL").catch(() => {})));
    await this.network[Symbol.asyncDispose]();
  }
}
