/** What happens to a mesh while `churn.ts` watches it. */
import type { Random } from "../fuzz/random.ts";
import { allEqual, Files } from "./files.ts";
import { Lab, type LabNode } from "./lab.ts";

/** These are there all the time; gamma is killed now and then, and guests come and go. */
export const LASTING = ["alpha", "beta"];
const KILLED = "gamma";
const GUEST_HOST = "guest";

const OFTEN = { write: 8, cut: 2, kill: 1, guest: 2 };
/** Files that each host writes again and again, so that the tree does not grow. */
const FILES = 25;
/** Once in so many writes it is a file that all write: those who do so apart get a conflict file. */
const SHARED = 20;
const WRITES = 10;
const BYTES_MAX = 20_000;
const CUT_MS_MAX = 10_000;
const EQUAL_MS = 60_000;

export class Churning implements AsyncDisposable {
  readonly #counts = new Map<string, number>();
  #guest: LabNode | undefined;
  #guests = 0;

  private constructor(readonly lab: Lab, readonly random: Random) {}

  static async start(random: Random): Promise<Churning> {
    const lab = await Lab.meshed([...LASTING, KILLED]);
    await lab.network.add(GUEST_HOST);
    return new Churning(lab, random);
  }

  /** One thing that happens, from its beginning to its end. */
  async next(): Promise<void> {
    const what = this.random.weighted(OFTEN);
    if (what === "write") await this.#write(this.random.pick(this.lab.nodes));
    else if (what === "cut") await this.#cut(this.random.pick(this.lab.nodes));
    else if (what === "kill") await this.#kill(this.lab.node(KILLED));
    else if (this.#guest === undefined) await this.#join();
    else await this.#part(this.#guest);
  }

  /** The guest goes. */
  async end(): Promise<void> {
    if (this.#guest !== undefined) await this.#part(this.#guest);
  }

  /** What has happened how often. */
  get summary(): string {
    return [...this.#counts].map(([what, count]) => `${what} ${count}`).join(", ");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lab[Symbol.asyncDispose]();
  }

  async #write(node: LabNode): Promise<void> {
    using files = await Files.of(node);
    for (let i = 0; i < WRITES; i++) {
      const text = `${node.name} ${this.random.below(1e9)} `.repeat(1 + this.random.below(BYTES_MAX / 20));
      const whose = this.random.once(SHARED) ? "all" : node.host;
      await files.write(`of-${whose}-${this.random.below(FILES)}`, text);
    }
    this.#count("writes", WRITES);
  }

  async #cut(node: LabNode): Promise<void> {
    await this.lab.network.isolate(node.host);
    for (const each of this.lab.nodes) await this.#write(each);
    await new Promise((done) => setTimeout(done, this.random.below(CUT_MS_MAX)));
    await this.lab.network.heal();
    this.#count("partitions");
  }

  async #kill(node: LabNode): Promise<void> {
    await this.#write(node);
    await node.stop("SIGKILL");
    await node.start();
    this.#count("kills");
  }

  async #join(): Promise<void> {
    const guest = this.#guest = await this.lab.add(`guest${++this.#guests}`, { host: GUEST_HOST });
    const invitation = await this.lab.node(LASTING[0]).run("invite");
    await guest.run("join", invitation.trim(), "--name", guest.name);
    await this.lab.subscribe(guest);
    await this.#write(guest);
    this.#count("joins");
  }

  async #part(guest: LabNode): Promise<void> {
    // What only it has would go with it.
    await allEqual(this.lab.nodes, EQUAL_MS);
    const isRevoked = this.random.once(2);
    if (isRevoked) await this.lab.node(LASTING[0]).run("mesh", "revoke", guest.name);
    else await guest.run("mesh", "leave", "--yes");
    await this.lab.drop(guest);
    this.#guest = undefined;
    this.#count(isRevoked ? "revocations" : "leaves");
  }

  #count(what: string, times = 1): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + times);
  }
}
