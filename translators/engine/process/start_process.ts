/** Starts one of the engine's programs where it can do no harm. */
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Duplex } from "../../../9p/mod.ts";
import { DescriptorStream } from "../../../lib/io/descriptor_stream.ts";
import { c } from "../../../os/libc/mod.ts";
import { denoPath, leaveRemovedDirectory, NO_INSPECTOR, PROGRAM_ROOT, statIfThere } from "../../../os/mod.ts";
import {
  type Fences,
  socketPair,
  startConfined,
  whyUnconfinable,
} from "../../../lib/supervisor/confine/mod.ts";
import { STACK_KIB } from "./stack.ts";

export interface ProcessOptions {
  /** Without arguments, it must exit as soon as it is loaded. */
  readonly program: URL;
  readonly args: readonly string[];
  /** The engine's folder of compiled modules. */
  readonly folder: string;
  /** Files and folders, besides the program's code. */
  readonly read: readonly string[];
  /** An existing file. */
  readonly write?: string;
  /** Uses no more of Landlock than an older kernel has. For tests. */
  readonly landlockAbiMax?: number | undefined;
}

export interface EngineProcess {
  readonly pid: number;
  /** Its standard input and output. The caller closes it. */
  readonly stream: Duplex;
  readonly fences: Fences;
  /** How it ended, with its last words. */
  readonly exited: Promise<string>;
  /** The signal that killed it, or undefined if it exited by itself. */
  readonly killedBy: Promise<string | undefined>;
  kill(): void;
  memory?(): Promise<{ rssBytes: number } | undefined>;
}

const CODE = ["9p", "lib", "os", "translators"].map((name) => `${PROGRAM_ROOT}/${name}`);
const FLAGS = [
  ...["run", "--quiet", "-A", "--no-prompt", "--no-config", "--no-lock", "--cached-only"],
  // Else Deno runs no TypeScript in an installed package, which is below node_modules/.
  "--node-modules-dir=none",
  `--v8-flags=--stack-size=${STACK_KIB},--max-semi-space-size=4`,
  ...NO_INSPECTOR,
];
const LAST_WORDS_CHARS = 400;

/** On a kernel that cannot confine it, it is an ordinary process, and `fences` says so. */
export async function startProcess(options: ProcessOptions): Promise<EngineProcess> {
  const { folder, landlockAbiMax } = options;
  const program = fileURLToPath(options.program);
  const deno = denoPath();
  const nodesCache = Deno.env.get("DENO_DIR");
  const cache = join(nodesCache || folder, "confined");
  const env = { DENO_DIR: cache, DENO_NO_PACKAGE_JSON: "1", DENO_NO_UPDATE_CHECK: "1", NO_COLOR: "1" };
  await warmUp(program, env);
  const args = [...FLAGS, program, ...options.args];
  const reason = whyUnconfinable(landlockAbiMax);
  if (reason !== undefined) return startUnconfined(args, env, reason);

  const [ours, theirs] = socketPair();
  const [ourErrors, theirErrors] = socketPair();
  const stream = new DescriptorStream(ours);
  const errors = new DescriptorStream(ourErrors);
  const words = lastWords(errors);
  const starting = startConfined({
    name: "translators",
    command: [deno, ...args],
    env,
    descriptors: { 0: theirs, 1: theirs, 2: theirErrors },
    code: [...CODE, ...isBundled(program) ? [dirname(program)] : [], cache, ...options.read],
    cacheFolder: options.write,
    home: join(folder, ".."),
    landlockAbiMax,
  });
  for (const fd of [theirs, theirErrors]) c.close(fd);
  const { pid, fences, exited, killedBy, signal, memory } = await starting.catch((thrown) => {
    stream.close();
    throw thrown;
  });
  return {
    pid,
    stream,
    fences,
    memory,
    killedBy,
    kill: () => signal("SIGKILL"),
    exited: withWords(exited, words),
  };
}

/** A bundled program is the file main.js, in a folder that has only its modules. */
function isBundled(program: string): boolean {
  return program.endsWith(".js");
}

const warming = new Map<string, Promise<void>>();

/**
 * Fills Deno's cache by a run that gets no module, which makes later starts three times as fast. A confined process only reads the
 * cache: otherwise it could leave code there for the next one.
 */
function warmUp(program: string, env: { DENO_DIR: string }): Promise<void> {
  const stamp = join(env.DENO_DIR, `${basename(isBundled(program) ? dirname(program) : program)}.warm`);
  const changedMs = (path: string) => statIfThere(path)?.ctime?.getTime() ?? 0;
  if (changedMs(stamp) > Math.max(changedMs(program), changedMs(denoPath()))) return Promise.resolve();
  return warming.getOrInsertComputed(stamp, async () => {
    leaveRemovedDirectory();
    await new Deno.Command(denoPath(), { args: [...FLAGS, program], env, clearEnv: true }).output();
    // Where the cache cannot be written, starts are slower.
    await Deno.writeTextFile(stamp, "warm\n").then(() => warming.delete(stamp), () => {});
  });
}

function startUnconfined(args: string[], env: Record<string, string>, reason: string): EngineProcess {
  leaveRemovedDirectory();
  const piped = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
  const child = new Deno.Command(denoPath(), { args, env, clearEnv: true, ...piped }).spawn();
  const writer = child.stdin.getWriter();
  const output = readerOf(child.stdout);
  const exited = child.status.then(({ signal, code }) =>
    signal ? `killed by ${signal}` : `exited with code ${code}`
  );
  const none = { holds: "no", by: [], detail: reason } as const;
  return {
    pid: child.pid,
    stream: {
      read: output.read,
      write: (bytes) => writer.write(bytes).then(() => bytes.length),
      close() {
        output.close();
        writer.abort().catch(() => {});
      },
    },
    fences: { landlockAbi: 0, fences: { files: none, sockets: none, children: none, signals: none } },
    exited: withWords(exited, lastWords(readerOf(child.stderr))),
    killedBy: child.status.then(({ signal }) => signal ?? undefined),
    kill() {
      try {
        child.kill("SIGKILL");
      } catch {
        // It has ended.
      }
    },
  };
}

function readerOf(stream: ReadableStream<Uint8Array>): Pick<Duplex, "read" | "close"> {
  const reader = stream.getReader();
  let rest: Uint8Array | undefined;
  return {
    async read(into) {
      if (!rest?.length) rest = (await reader.read()).value;
      if (rest === undefined) return null;
      const part = rest.subarray(0, into.length);
      into.set(part);
      rest = rest.subarray(part.length);
      return part.length;
    },
    close: () => void reader.cancel().catch(() => {}),
  };
}

async function lastWords(errors: Pick<Duplex, "read" | "close">): Promise<string> {
  const piece = new Uint8Array(4096);
  let words = "";
  for (let count; (count = await errors.read(piece)) !== null;) {
    words = (words + new TextDecoder().decode(piece.subarray(0, count))).slice(-LAST_WORDS_CHARS);
  }
  errors.close();
  return words.trim();
}

async function withWords(exited: Promise<string>, words: Promise<string>): Promise<string> {
  const [how, last] = await Promise.all([exited, words]);
  return last === "" ? how : `${how}: ${JSON.stringify(last)}`;
}
