/** Has the program bundled while a node runs from source, so that later starts are faster. */
import { setPriority } from "node:os";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { usableMemoryBytes } from "../../lib/usable_memory.ts";
import { denoPath, NO_INSPECTOR, PROGRAM_ROOT, reasonOf } from "../../os/mod.ts";
import { warn } from "../base/output.ts";

/** The node's start and its first requests come first, and a node for one short job builds nothing. */
const DELAY_MS = 30_000;
/** A build takes about 600 MB. */
const SPARE_BYTES_MIN = 1.5 * 1024 ** 3;
const LOWEST_PRIORITY = 19;
const FLAGS = ["--quiet", "-A", "--cached-only", "--config", "deno.json", ...NO_INSPECTOR];
const PROGRAM = fileURLToPath(import.meta.resolve("../machine/bundler/build_process.ts"));

export class BackgroundBundling {
  readonly #timer: ReturnType<typeof setInterval>;
  #child: Deno.ChildProcess | undefined;
  #ended: Promise<void> | undefined;

  /** `folder` holds the builds. It tries once, as soon as there is memory to spare. */
  constructor(folder: string, delayMs = DELAY_MS, spareBytes = spareMemoryBytes) {
    this.#timer = setInterval(() => {
      if (spareBytes() < SPARE_BYTES_MIN) return;
      clearInterval(this.#timer);
      this.#ended = this.#build(folder).catch((thrown) =>
        warn(`Lux9 could not be bundled, so it keeps starting more slowly, from source: ${reasonOf(thrown)}`)
      );
    }, delayMs).unref();
  }

  /** Resolves when no process of the build runs. */
  async stop(): Promise<void> {
    clearInterval(this.#timer);
    try {
      if (this.#child) Deno.kill(-this.#child.pid, "SIGKILL");
    } catch { /* It has just ended. */ }
    await this.#ended;
  }

  async #build(folder: string): Promise<void> {
    await using stack = new AsyncDisposableStack();
    // Not awaited, so that `stop` finds the process.
    const temporary = Deno.makeTempDirSync({ prefix: "lux9-bundling-" });
    stack.defer(() => Deno.remove(temporary, { recursive: true }));
    const child = this.#child = new Deno.Command(denoPath(), {
      args: ["run", ...FLAGS, PROGRAM, folder, temporary],
      cwd: PROGRAM_ROOT,
      stdin: "piped",
      stdout: "piped",
      stderr: "null",
      detached: true,
    }).spawn();
    try {
      setPriority(child.pid, LOWEST_PRIORITY);
    } catch {
      /* The process has ended, or systemd forbids the call: the build is as right at any priority. */
    }
    const { code, signal, stdout } = await child.output();
    this.#child = undefined;
    await child.stdin.close();
    if (code !== 0 && !signal) throw new Error(new TextDecoder().decode(stdout).trim() || `code ${code}`);
  }
}

function spareMemoryBytes(): number {
  return Math.min(Deno.systemMemoryInfo().available, usableMemoryBytes() - process.memoryUsage.rss());
}
