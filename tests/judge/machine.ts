/** The machine of one run: its disks, its node, and the commands that its user types. It needs its own mount namespace. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";

/** Only a hang reaches this limit. */
const COMMAND_MS_MAX = 180_000;

/** Lux9 broke a promise. Any other exception is a mistake of the judge, or a lack of the machine. */
export class Fault extends Error {}

export interface Result {
  readonly isSuccess: boolean;
  /** Standard output and standard error. */
  readonly output: string;
  /** The command, its exit code and its output, for a report. */
  readonly transcript: string;
}

/** A tmpfs. Unplugging moves it away from its mount point, and leaves an empty directory there. */
export class Disk {
  /** This is only a limit. It is large so that no warning of a full disk interferes. */
  static readonly SIZE = "16g";
  readonly mountPoint: string;
  /** Where the files are now. */
  location: string;

  constructor(mountPoint: string) {
    this.mountPoint = mountPoint;
    this.location = mountPoint;
    mkdirSync(mountPoint, { recursive: true });
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${Disk.SIZE},mode=755`, "none", mountPoint]);
  }

  unplug(): void {
    this.#moveTo(`${this.mountPoint}-unplugged`);
  }

  plugIn(): void {
    this.#moveTo(this.mountPoint);
  }

  /** Linux refuses some options while a file is being written, so this tries until the node pauses. */
  async remount(options: () => string): Promise<void> {
    await waitUntil(
      `${this.location} is remounted`,
      () => spawnSync("mount", ["-o", `remount,${options()}`, this.location]).status === 0,
    );
  }

  #moveTo(target: string): void {
    mkdirSync(target, { recursive: true });
    execFileSync("mount", ["--move", this.location, target]);
    this.location = target;
  }
}

export class Machine {
  /** For files that belong to no folder and no node. */
  readonly scratch: string;
  /** The node's data directory. */
  readonly home: string;
  readonly paperKeyFile: string;
  readonly folderDisk: Disk;
  readonly vaultDisk: Disk;
  readonly #launcher: string;
  readonly #isVerbose: boolean;
  #node: ChildProcess | undefined;

  constructor(top: string, launcher: string, isVerbose: boolean) {
    this.scratch = new Disk(top).mountPoint;
    this.home = join(top, "node");
    this.paperKeyFile = join(top, "paper-key");
    this.folderDisk = new Disk(join(top, "disk"));
    this.vaultDisk = new Disk(join(top, "usb"));
    this.#launcher = launcher;
    this.#isVerbose = isVerbose;
  }

  async startNode(): Promise<void> {
    const socket = join(this.home, "run/9p");
    // A killed node leaves its socket behind, which would look like the new node's.
    rmSync(socket, { force: true });
    const logFile = join(this.scratch, "node.log");
    const log = openSync(logFile, "w");
    const node = spawn(this.#launcher, ["--home", this.home, "up"], {
      env: environment(this.home),
      stdio: ["ignore", log, log],
    });
    closeSync(log);
    this.#node = node;
    const deadline = Date.now() + COMMAND_MS_MAX;
    while (!existsSync(socket)) {
      if (hasEnded(node) || Date.now() > deadline) {
        throw new Fault(`The node did not start:\n${readFileSync(logFile, "utf8")}`);
      }
      await sleep(100);
    }
  }

  async stopNode(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const node = this.#node;
    if (node === undefined || hasEnded(node)) return;
    node.kill(signal);
    await waitForEnd(node, "The node");
  }

  /** Runs a command of Lux9. With another `home`, the command knows nothing of this node. */
  async run(
    words: readonly string[],
    { home = this.home, msMax }: { home?: string; msMax?: number } = {},
  ): Promise<Result> {
    const command = `lux9 ${words.join(" ")}`;
    const child = spawn(this.#launcher, ["--home", home, ...words], {
      env: environment(home),
      stdio: ["ignore", "pipe", "pipe"],
    });
    const streams = [child.stdout, child.stderr].map((stream) => stream.setEncoding("utf8").toArray());
    await waitForEnd(child, command, msMax);
    const output = (await Promise.all(streams)).flat().join("");
    const transcript = `$ ${command} # exit code ${child.exitCode}\n${output}`.trimEnd();
    if (this.#isVerbose) console.log(transcript);
    return { isSuccess: child.exitCode === 0, output, transcript };
  }

  /** Runs a command that has no reason to fail, and returns its output. */
  async must(...words: string[]): Promise<string> {
    const { isSuccess, output, transcript } = await this.run(words);
    if (!isSuccess) throw new Fault(`A command failed:\n${transcript}`);
    return output;
  }
}

/** Waits for a step of the judge's own set-up. */
export async function waitUntil(goal: string, isReached: () => boolean): Promise<void> {
  const deadline = Date.now() + COMMAND_MS_MAX;
  while (!isReached()) {
    if (Date.now() > deadline) throw new Error(`Gave up waiting until ${goal}`);
    await sleep(100);
  }
}

/** Each data directory gets its own HOME, so that no state can pass between nodes that way. */
function environment(home: string): Record<string, string | undefined> {
  const user = `${home}-user`;
  mkdirSync(user, { recursive: true });
  const inherited = Object.entries(process.env).filter(([name]) => !/^XDG_|_proxy$/i.test(name));
  return { USER: "root", ...Object.fromEntries(inherited), HOME: user };
}

function hasEnded(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}

async function waitForEnd(child: ChildProcess, name: string, msMax = COMMAND_MS_MAX): Promise<void> {
  const signal = AbortSignal.timeout(msMax);
  try {
    await once(child, "exit", { signal });
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
    child.kill("SIGKILL");
    throw new Fault(`${name} did not end within ${msMax / 1000} s`);
  }
}
