import type { Network } from "../../mesh/network.ts";
import { npmFolder } from "../npm_folder.ts";
import { type FileSet, HOSTS, type Subject } from "./subject.ts";

/** libp2p is what the mesh has. */
const PACKAGES = {
  "@automerge/automerge-repo": "2.5.6",
  "@libp2p/noise": "17.0.3",
  "@libp2p/tcp": "11.0.30",
  "@libp2p/yamux": "8.0.3",
  "@multiformats/multiaddr": "13.0.3",
  "cborg": "6.1.5",
  "libp2p": "3.5.2",
};
const PORT = 4001;
/** More would take minutes, and gigabytes of memory. */
const BYTES_MAX = 32 * 1024 * 1024;

/** automerge-repo over libp2p: documents in memory, without files. */
export class AutomergeRepo implements Subject {
  readonly name = "automerge-repo";
  readonly #documents = new Map<string, string>();
  #changes = 0;
  #two: Child;

  private constructor(readonly one: Child, two: Child, readonly dial: () => Promise<Child>) {
    this.#two = two;
  }

  static async start(network: Network, folder: string): Promise<AutomergeRepo | string> {
    if (!await npmFolder(folder, PACKAGES)) return "npm could not install automerge-repo";
    await Deno.copyFile(new URL("repo_child.ts", import.meta.url), `${folder}/repo_child.ts`);
    const address = `/ip4/${network.address(HOSTS[0])}/tcp/${PORT}`;
    const one = await Child.start(network.on(HOSTS[0]), folder, "listen", address);
    const dial = () => Child.start(network.on(HOSTS[1]), folder, "dial", address);
    const subject = new AutomergeRepo(one, await dial(), dial);
    await subject.#two.ask("find", await one.ask("create", "1"));
    return subject;
  }

  async change(): Promise<void> {
    const value = `${++this.#changes}`;
    const seen = this.#two.ask("wait", value);
    await this.one.ask("change", value);
    await seen;
  }

  async offer({ name, count, bytes }: FileSet): Promise<boolean> {
    if (bytes > BYTES_MAX) return false;
    this.#documents.set(name, await this.one.ask("create", `${count}`));
    return true;
  }

  async copy({ name }: FileSet): Promise<void> {
    await this.#two.ask("find", this.#documents.get(name)!);
  }

  /** What a repo has had it does not forget, so there is another one. */
  async drop(): Promise<void> {
    await this.#two.end();
    this.#two = await this.dial();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.one.end(), this.#two.end()]);
  }
}

/** A process that answers each line with one. */
class Child {
  readonly #process: Deno.ChildProcess;
  readonly #lines: ReadableStreamDefaultReader<string>;
  readonly #orders: WritableStreamDefaultWriter<Uint8Array>;
  #text = "";

  private constructor(process: Deno.ChildProcess) {
    this.#process = process;
    this.#lines = process.stdout.pipeThrough(new TextDecoderStream()).getReader();
    this.#orders = process.stdin.getWriter();
  }

  static async start(before: readonly string[], cwd: string, ...words: string[]): Promise<Child> {
    const run = [Deno.execPath(), "run", "--no-config", "--node-modules-dir=manual", "-A", "--no-check"];
    const [command, ...args] = [...before, ...run, "repo_child.ts", ...words];
    const child = new Child(
      new Deno.Command(command, { args, cwd, stdin: "piped", stdout: "piped" }).spawn(),
    );
    await child.#line();
    return child;
  }

  async ask(order: string, value: string): Promise<string> {
    await this.#orders.write(new TextEncoder().encode(`${order} ${value}\n`));
    return await this.#line();
  }

  async end(): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#process.status;
  }

  async #line(): Promise<string> {
    while (!this.#text.includes("\n")) {
      const { value, done } = await this.#lines.read();
      if (done) throw new Error("automerge-repo has ended");
      this.#text += value;
    }
    const [line, ...rest] = this.#text.split("\n");
    this.#text = rest.join("\n");
    return line;
  }
}
