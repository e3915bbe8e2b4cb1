import { Buffer } from "node:buffer";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { within } from "../lib/async/pause.ts";
import { exists, replaceFileSync } from "../os/mod.ts";
import { launchCommand } from "../node/releases/versions/launch_command.ts";
import { Child, type Instance, type Run } from "../lib/supervisor/mod.ts";
import { FIRST_CONFIG_FILE, HOME, INVITATION_FILE, PROGRAM, STATUS_FILE } from "./layout.ts";
import { log, publish } from "./report.ts";
import { killAll } from "./system.ts";

/** As in node/home/folder.ts; node/ imports this folder, so it cannot be imported here. */
const SOCKET = `${HOME}/run/9p`;
const MESH_FILE = `${HOME}/mesh/operations`;
/** A first start waits this long for an IPv4 address. Then it tries with what IPv6 has configured. */
const ADDRESS_MS = 30_000;
const BACK_OFF = { firstMs: 1000, lastMs: 30_000 };
const STOP_MS = 120_000;
const PROBE_MS = 10_000;
/** Long enough for a start that recovers large volumes. */
const SILENT_MS_MAX = 15 * 60_000;
const FAILED_STARTS_MAX = 3;
/** Tversion with NOTAG, msize 8192 and "9P2000". */
const PROBE = Buffer.from("1300000064ffff002000000600395032303030", "hex");

/** `lux9 up` under the supervisor. That command chooses among the versions on the disk, and tries updates. */
export class NodeProcess {
  /** The processes whose exit Deno waits for. */
  readonly pids: number[] = [];
  readonly #name: string;
  readonly #child: Child;
  #process: Deno.ChildProcess | undefined;
  #failedStarts = 0;
  #hasRolledBack = false;
  #isStopping = false;

  constructor(name: string, readonly addedEnv: Readonly<Record<string, string>>) {
    this.#name = name;
    this.#child = new Child({
      spawn: (run) => this.#spawn(run),
      onLog: (text) => log(`Node: ${text}`),
      onChange: ({ restarts, death }) => publish({ nodeRestarts: restarts, nodeLastDeath: death?.reason }),
      backOff: BACK_OFF,
    });
  }

  async start(hasAddress: Promise<void>): Promise<void> {
    if (exists(FIRST_CONFIG_FILE)) {
      // Copied, because the file belongs to the user who built the image.
      replaceFileSync(`${HOME}/lux9.yaml`, Deno.readFileSync(FIRST_CONFIG_FILE));
      Deno.removeSync(FIRST_CONFIG_FILE);
    }
    if (!exists(MESH_FILE)) await within(ADDRESS_MS, hasAddress);
    this.#child.send("need");
  }

  /** The supervisor's own stop would allow the node only seconds to sync its volumes. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    const process = this.#process;
    if (process !== undefined) {
      process.kill("SIGTERM");
      const isLate = await within(STOP_MS, process.status) === undefined;
      if (isLate) {
        log(`The node has not stopped in ${STOP_MS / 1000} s: its next start recovers from the log`);
      }
    }
    await this.#child.close();
  }

  #spawn(run: Run): Instance {
    const invitation = exists(INVITATION_FILE) ? Deno.readTextFileSync(INVITATION_FILE).trim() : undefined;
    const join = invitation === undefined ? [] : ["--join", invitation, "--name", this.#name];
    const process = this.#process = this.#lux9(["up", "--remote-admin", ...join]);
    let isReady = false;
    let answeredMs = performance.now();
    let verdict: string | undefined;
    const probes = setInterval(() => {
      if (performance.now() - answeredMs > SILENT_MS_MAX) {
        verdict = `did not answer for ${SILENT_MS_MAX / 60_000} minutes`;
        killAll();
      }
      probe().then(() => answeredMs = performance.now(), () => {});
    }, PROBE_MS);
    forEachLine(process.stdout, (line) => {
      log(line);
      // The node prints its first line when it serves and has joined.
      if (isReady) return;
      isReady = true;
      run.ready();
      if (exists(MESH_FILE) && exists(INVITATION_FILE)) Deno.removeSync(INVITATION_FILE);
    });
    void process.status.then(async ({ code, signal }) => {
      clearInterval(probes);
      this.#process = undefined;
      if (this.#isStopping) return run.exited();
      // A process that outlived the node could hold the lock of the home.
      killAll();
      this.#failedStarts = isReady ? 0 : this.#failedStarts + 1;
      if (this.#failedStarts === FAILED_STARTS_MAX) await this.#rollBack();
      const reason = verdict ?? (signal ? `killed by ${signal}` : `exited with code ${code}`);
      run.exited(this.#isStopping ? undefined : reason);
    });
    return { pid: process.pid, kill: killAll };
  }

  /** Nobody can mend lux9.yaml on a machine whose node is down. Once a boot, since the cause may be another. */
  async #rollBack(): Promise<void> {
    if (this.#hasRolledBack || !exists(MESH_FILE)) return;
    this.#hasRolledBack = true;
    const error = `The node failed to start ${FAILED_STARTS_MAX} times`;
    log(`${error}: going back to the previous lux9.yaml`);
    // Like the end of a trial, it restores everything: the broken step may have replaced the listener that leads in.
    const process = this.#lux9(["rollback", "--yes"]);
    forEachLine(process.stdout, log);
    if ((await process.status).success) publish({ trouble: `${error}, so lux9.yaml was rolled back` });
  }

  #lux9(words: readonly string[]): Deno.ChildProcess {
    const { command, args, env } = launchCommand(PROGRAM);
    const process = new Deno.Command(command, {
      args: [...args, ...words, "--home", HOME],
      env: { ...env, ...this.addedEnv, LUX9_MACHINE: STATUS_FILE, LUX9_CGROUPS: "1" },
      clearEnv: true,
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.pids.push(process.pid);
    void process.status.then(() => this.pids.splice(this.pids.indexOf(process.pid), 1));
    forEachLine(process.stderr, log);
    return process;
  }
}

function forEachLine(stream: ReadableStream<Uint8Array>, take: (line: string) => void): void {
  createInterface({ input: Readable.from(stream) }).on("line", (line) => void Promise.try(take, line));
}

/** Resolves if the node's main isolate answers. */
async function probe(): Promise<void> {
  using connection = await Deno.connect({ transport: "unix", path: SOCKET });
  await connection.write(PROBE);
  const count = await within(PROBE_MS, connection.read(new Uint8Array(PROBE.length)));
  if (!count) throw new Error("No answer");
}
