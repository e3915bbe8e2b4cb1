/** An isolated server on one machine. It counts writes in its state folder, and is killed and swapped among the other faults. */
import { errnoName, errnoOf, O, Tree } from "../../9p/mod.ts";
import { askServers } from "../../faces/client/control/mod.ts";
import { counterSource } from "../../services/hosting/swap/testing/counter.ts";
import { until, within } from "../support/slowness.ts";
import type { Machine } from "./machine.ts";

/** Longer than a request waits for a server that starts, and than a swap may take. */
const CALL_MS = 120_000;

export class Server {
  acknowledged = 0;
  #sent = 0;
  #versions = 0;
  #swapping: Promise<unknown> | undefined;

  private constructor(readonly machine: Machine) {}

  static async add(machine: Machine): Promise<Server> {
    const server = new Server(machine);
    await machine.node.run("server", "add", "counter", await server.#nextSource(), "--at", "/counter");
    return server;
  }

  /** One write. It may fail, but it has to end. */
  async work(): Promise<void> {
    await this.#attempt("a write", async (tree) => {
      await using file = await tree.open("/counter/add", O.WRONLY);
      this.#sent++;
      await file.write(0, new Uint8Array(1));
      this.acknowledged++;
    });
  }

  kill(): Promise<string> {
    return this.#attempt("a kill", (tree) => tree.writeFile("/proc/counter/ctl", "kill"));
  }

  /** Does not wait for the swap, so that the next fault can hit it or its probation. */
  async startSwap(): Promise<string> {
    await this.#swapping;
    const order = JSON.stringify({ module: await this.#nextSource() });
    this.#swapping = this.#attempt("a swap", (tree) => askServers(tree, ["swap", "counter", order]))
      .catch((thrown) => this.machine.troubles.push(thrown.message));
    return `to version ${this.#versions}`;
  }

  /** After the faults have ended, it must serve by itself, with every acknowledged write and none twice. */
  async check(): Promise<void> {
    await this.#swapping;
    let count = NaN;
    const read = async (tree: Tree) =>
      count = Number(new TextDecoder().decode(await tree.readFile("/counter/count")));
    await until("the server serves again", async () => await this.#attempt("a read", read) === "", CALL_MS);
    if (this.acknowledged <= count && count <= this.#sent) return;
    throw new Error(
      `The server counts ${count} writes; ${this.acknowledged} were acknowledged, of ${this.#sent}`,
    );
  }

  /** Beside the home, whose disk may be full. */
  async #nextSource(): Promise<string> {
    const path = `${this.machine.node.home}-counter.ts`;
    await Deno.writeTextFile(path, counterSource(`${++this.#versions}`, { isDurable: true }));
    return path;
  }

  /** Returns the name of its error, or the empty string. Throws only if it hangs. */
  async #attempt(what: string, act: (tree: Tree) => Promise<unknown>): Promise<string> {
    const acting = async () => {
      await using tree = await Tree.dial(this.machine.node.node.socket);
      await act(tree);
    };
    if (!this.machine.isUp) return "is down";
    const outcome = await within(CALL_MS, acting().then(() => "", (thrown) => errnoName(errnoOf(thrown))));
    if (outcome === undefined) throw new Error(`On ${this.machine.name} ${what} of the server hangs`);
    return outcome;
  }
}
