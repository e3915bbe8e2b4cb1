/** A node on a small disk of its own, with its volume mounted and a user who works in the mount. */
import { spawn } from "node:child_process";
import { statfsSync } from "node:fs";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { errnoName, errnoOf, Tree as NodeTree } from "../../9p/mod.ts";
import { Qt } from "../../9p/qid.ts";
import { mountedAt } from "../../servers/host/mounts/mount_table.ts";
import type { Client } from "../conformance/client.ts";
import { mustRun, run } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import { eachOf } from "../mesh/files.ts";
import type { Lab, LabNode } from "../mesh/lab.ts";
import { until, within } from "../support/slowness.ts";
import type { FilesByPath } from "./ledger.ts";
import type { Answer, Call } from "./user_process.ts";
import { LAUNCHER } from "../../os/mod.ts";

const USER_PROCESS = fileURLToPath(new URL("./user_process.ts", import.meta.url));
/** Longer than a mount waits for its node, and than a read waits for contents on demand. */
const CALL_MS = 120_000;
const STOP_MS = 60_000;
const FOLDERS = ["folder", "projects", "media"];
const UNMOUNT = 'for one; do umount -l "$one"; done; rm -rf --one-file-system "$@"';

export class Machine implements AsyncDisposable {
  readonly name: string;
  /** An ordinary folder on the node's disk, outside its home. */
  readonly folder: string;
  /** Another one, for git and SQLite. */
  readonly projects: string;
  /** A third one, for large files. */
  readonly media: string;
  isUp = true;
  /** Things that went wrong with no call to report them, such as a node that ended by itself. */
  readonly troubles: string[] = [];
  readonly #mountPoint: string;
  readonly #guard: AsyncDisposable;
  #daemon: ReturnType<typeof spawn> | undefined;
  #user: { process: ReturnType<typeof spawn>; answers: AsyncIterator<string> } | undefined;

  private constructor(readonly node: LabNode, mountPoint: string, guarded: AsyncDisposable) {
    this.name = node.name;
    this.folder = `${node.home}-folder`;
    this.projects = `${node.home}-projects`;
    this.media = `${node.home}-media`;
    this.#mountPoint = mountPoint;
    this.#guard = guarded;
    this.#watch();
  }

  static async start(
    lab: Lab,
    name: string,
    yaml: string,
    diskMib: number,
    launcher?: string,
  ): Promise<Machine> {
    const [home, mountPoint] = [name, `${name}-mount`].map((last) => `${lab.network.folder}/${last}`);
    await lab.network.add(name);
    const folders = FOLDERS.map((last) => `${home}-${last}`);
    for (const folder of [home, mountPoint, ...folders]) await Deno.mkdir(folder);
    const guarded = guard(UNMOUNT, mountPoint, ...folders, home);
    await mustRun("mount", ["-t", "tmpfs", "-o", `size=${diskMib}m,mode=700`, "tmpfs", home]);
    for (const last of FOLDERS) {
      await Deno.mkdir(`${home}/${last}`);
      await mustRun("mount", ["--bind", `${home}/${last}`, `${home}-${last}`]);
    }
    // Not by the lab's option, which would write the file again at each start, also on a full disk.
    await Deno.writeTextFile(`${home}/lux9.yaml`, yaml);
    return new Machine(await lab.add(name, { launcher }), mountPoint, guarded);
  }

  async mount(): Promise<void> {
    const words = ["mount", "--foreground", "--aname", "/data", "--home", this.node.home, this.#mountPoint];
    this.#daemon = this.spawn(LAUNCHER, ...words);
    this.#daemon.stdout!.resume();
    await until(`${this.name} is mounted`, () => mountedAt(this.#mountPoint) !== undefined, 30_000);
  }

  /** One at a time. */
  async call(call: Call): Promise<Answer> {
    if (this.#user === undefined) {
      const process = this.spawn(
        Deno.execPath(),
        "run",
        "-A",
        "--no-config",
        USER_PROCESS,
        this.#mountPoint,
      );
      this.#user = { process, answers: createInterface({ input: process.stdout! })[Symbol.asyncIterator]() };
    }
    this.#user.process.stdin!.write(`${JSON.stringify(call)}\n`);
    const answer = await within(CALL_MS, this.#user.answers.next());
    if (answer === undefined) throw new Error(`On ${this.name} a call hangs: ${JSON.stringify(call)}`);
    if (!answer.done) return JSON.parse(answer.value);
    // A mapping of a file that cannot be written raises SIGBUS, as on any file system.
    this.#user = undefined;
    return { error: "The user's process ended" };
  }

  async stop(signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    if (!this.isUp) return;
    this.isUp = false;
    if (!await within(STOP_MS, this.node.stop(signal).then(() => true))) {
      throw new Error(`${this.name} does not end after ${signal}`);
    }
  }

  /** Kills the volume's Worker wherever it is, if one runs. */
  async killWorker(): Promise<string> {
    if (!this.isUp) return "is down";
    await using tree = await NodeTree.dial(this.node.node.socket);
    return await tree.writeFile("/proc/state-data/ctl", "kill").then(() => "", (thrown) => {
      // The volume is not open, or its Worker rests or backs off.
      if (!["ENOENT", "EINVAL"].includes(errnoName(errnoOf(thrown)))) throw thrown;
      return "has none";
    });
  }

  async start(): Promise<void> {
    if (this.isUp) return;
    // A `vault sync` that found the node down holds the home until it has finished.
    await until(`${this.name} gets its home`, () =>
      this.node.start().then(() => true, (thrown) => {
        if (!String(thrown).includes("Another lux9 command")) throw thrown;
        return false;
      }), CALL_MS);
    this.isUp = true;
    this.#watch();
  }

  /** Another program takes all of the disk but `leftBytes`. */
  async fillDisk(leftBytes: number): Promise<void> {
    await this.freeDisk();
    const { bavail, bsize } = statfsSync(this.node.home);
    // The node writes meanwhile, so the last part is taken by writing until the disk refuses.
    const script = `fallocate -l "$1" "$0"; cat /dev/zero >>"$0"; truncate -s "-$2" "$0"`;
    await run("sh", [
      "-c",
      script,
      this.#ballast,
      `${Math.max(1, bavail * bsize - (8 << 20))}`,
      `${leftBytes}`,
    ]);
  }

  async freeDisk(): Promise<void> {
    await run("rm", ["-f", this.#ballast]);
  }

  /** Every file of the volume, as the node serves it. */
  async tree(): Promise<FilesByPath> {
    const tree = new Map<string, Uint8Array | Error>();
    await this.node.node.asOwner(async function visit(client, names: string[] = []) {
      const folder = await client.walk(client.root, "data", ...names);
      await eachOf(await client.list(folder), async ({ name, qid }) => {
        if (qid.type & Qt.DIR) await visit(client, [...names, name]);
        else {
          tree.set(
            [...names, name].join("/"),
            await bytesOf(client, folder, name).catch((thrown) => thrown),
          );
        }
      });
    });
    return tree;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#daemon?.kill("SIGKILL");
    this.#user?.process.kill("SIGKILL");
    await this.stop("SIGKILL").catch(() => {});
    await run("sh", [
      "-c",
      UNMOUNT,
      "sh",
      this.#mountPoint,
      this.folder,
      this.projects,
      this.media,
      this.node.home,
    ]);
    await this.#guard[Symbol.asyncDispose]();
  }

  get #ballast(): string {
    return `${this.node.home}/ballast`;
  }

  /** On the node's host, whose processes the network ends when the run is killed. */
  spawn(...words: string[]): ReturnType<typeof spawn> {
    const [program, ...args] = [...this.node.lab.network.on(this.name), ...words];
    const child = spawn(program, args, { stdio: ["pipe", "pipe", "ignore"] });
    child.stdin!.on("error", () => {});
    return child;
  }

  #watch(): void {
    this.node.node.ended.then(({ code, stderr }) => {
      if (this.isUp) this.troubles.push(`${this.name} ended by itself with ${code}: ${stderr.slice(-2000)}`);
    });
  }
}

async function bytesOf(client: Client, folder: number, name: string): Promise<Uint8Array> {
  const fid = await client.walk(folder, name);
  await client.open(fid, "r");
  const parts: Uint8Array[] = [];
  for (let at = 0;;) {
    const part = await client.read(fid, at);
    if (part.length === 0) break;
    parts.push(part);
    at += part.length;
  }
  await client.clunk(fid);
  return await new Blob(parts as Uint8Array<ArrayBuffer>[]).bytes();
}
