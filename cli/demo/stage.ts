import { setTimeout as sleep } from "node:timers/promises";
import { landlockAbi } from "../../lib/supervisor/confine/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { temporaryFolder } from "../base/machine_paths.ts";
import { print } from "../base/output.ts";
import { styled } from "../base/terminal/style.ts";

export const NODES = ["alpha", "beta", "gamma"] as const;
export type NodeName = typeof NODES[number];

/** How long a command may take, or a change may need to reach another node. Generous, for a slow and busy machine. */
const STEP_MS_MAX = 120_000;
const RETRY_MS = 200;

const SETTINGS = 'mesh: { listen: ["tcp!127.0.0.1!0"], discover: false }\n';
/** The demo's one server is a part of Lux9, and gets only the demo's own files. */
const WITHOUT_LANDLOCK = "withoutLandlock: [documents]\n";

/** Waits until its input closes, and then removes the demo. It is a process of its own, so that it also works after kill -9. */
const CLEANER = `
read -r _
[ ! -d "$1/tree" ] || lux9 umount --lazy "$1/tree"
for node in ${NODES.join(" ")}; do lux9 --home "$1/$node/lux9" down & done
wait
rm -rf --one-file-system -- "$1"`;

interface Outcome {
  readonly code: number;
  /** The standard output and error, in the order in which they were written. */
  readonly output: string;
}

/** A temporary folder with the homes of three nodes, in which the demo's shell commands run. */
export class Stage implements AsyncDisposable {
  readonly folder: string = Deno.makeTempDirSync({ dir: temporaryFolder(), prefix: "lux9-demo-" });
  readonly hasLandlock: boolean = landlockAbi() > 0;
  readonly #path = `${this.folder}/bin:${Deno.env.get("PATH") || "/usr/bin:/bin"}`;
  readonly #signal: AbortSignal;
  readonly #cleaner: Deno.ChildProcess;
  readonly #running = new Set<Promise<unknown>>();

  constructor(signal: AbortSignal) {
    this.#signal = signal;
    this.#cleaner = new Deno.Command("/bin/sh", {
      args: ["-c", CLEANER, "sh", this.folder],
      env: { PATH: this.#path },
      cwd: "/",
      stdin: "piped",
      stdout: "null",
      stderr: "null",
      detached: true,
    }).spawn();
    Deno.mkdirSync(`${this.folder}/bin`);
    Deno.symlinkSync(LAUNCHER, `${this.folder}/bin/lux9`);
    for (const node of NODES) {
      Deno.mkdirSync(this.homeOf(node), { recursive: true, mode: 0o700 });
      Deno.writeTextFileSync(
        `${this.homeOf(node)}/lux9.yaml`,
        SETTINGS + (this.hasLandlock ? "" : WITHOUT_LANDLOCK),
      );
    }
  }

  homeOf(node: NodeName): string {
    return `${this.folder}/${node}/lux9`;
  }

  heading(text: string): void {
    print(`\n${styled("bold", `# ${text}`)}`);
  }

  /** Explains the next commands, or a word in them. */
  explain(text: string): void {
    print(`# ${text}`);
  }

  /** Runs a command that must succeed. Its output is advice for a real node, so it is shown only after a failure. */
  run(node: NodeName, command: string): Promise<void> {
    return this.runOn([node], () => command);
  }

  /** Runs a command that must succeed, and shows its output. */
  async runAndShow(node: NodeName, command: string): Promise<void> {
    const outcome = await this.#execute(node, command);
    show(node, command, outcome.output);
    if (outcome.code !== 0) throw failure(node, `ended with exit code ${outcome.code}`);
  }

  /** Runs one command on several nodes at the same time. */
  async runOn(nodes: readonly NodeName[], command: (node: NodeName) => string): Promise<void> {
    const outcomes = await Promise.all(nodes.map((node) => this.#execute(node, command(node))));
    for (const [i, node] of nodes.entries()) {
      show(node, command(node), errorsOf(outcomes[i]));
      if (outcomes[i].code !== 0) throw failure(node, `ended with exit code ${outcomes[i].code}`);
    }
  }

  /** Runs a command that may fail, and shows its output if it does. */
  async attempt(node: NodeName, command: string): Promise<Outcome> {
    const outcome = await this.#execute(node, command);
    show(node, command, errorsOf(outcome));
    return outcome;
  }

  /** Repeats a reading command until its output matches, since changes take a moment to travel. Only the last run is shown. */
  async expect(node: NodeName, command: string, wanted: RegExp, { fails = false } = {}): Promise<void> {
    for (const endMs = Date.now() + STEP_MS_MAX;; await sleep(RETRY_MS)) {
      const outcome = await this.#execute(node, command);
      const isRight = (outcome.code !== 0) === fails && wanted.test(outcome.output);
      if (!isRight && Date.now() < endMs) continue;
      show(node, command, outcome.output);
      if (isRight) return;
      throw failure(node, `should have ${fails ? "failed" : "succeeded"} with output like ${wanted}`);
    }
  }

  async #execute(node: NodeName, command: string): Promise<Outcome> {
    this.#signal.throwIfAborted();
    // A file takes the output, because a pipe would stay open as long as a node or a mount that the command has started.
    const file = `${this.folder}/${node}/output`;
    const { status } = new Deno.Command("timeout", {
      args: [`${STEP_MS_MAX / 1000}`, "/bin/sh", "-c", `exec > "$0" 2>&1\n${command}`, file],
      env: { PATH: this.#path, XDG_DATA_HOME: `${this.folder}/${node}`, PWD: this.folder, LC_ALL: "C" },
      cwd: this.folder,
      stdin: "null",
    }).spawn();
    this.#running.add(status);
    const { code } = await status;
    this.#running.delete(status);
    this.#signal.throwIfAborted();
    const output = await Deno.readTextFile(file);
    await Deno.remove(file);
    return { code, output };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A node that is just starting must be up before it can be stopped.
    await Promise.allSettled(this.#running);
    await this.#cleaner.stdin.close();
    if (!(await this.#cleaner.status).success) {
      throw new Exit(
        "failed",
        `The demo could not remove ${this.folder}: unmount its folder tree, and delete it`,
      );
    }
  }
}

function errorsOf({ code, output }: Outcome): string {
  return code === 0 ? "" : output;
}

function show(node: NodeName, command: string, output: string): void {
  print(`${styled("bold", `${node}$`)} ${command.replaceAll("\n", "\n> ")}`);
  if (output !== "") print(output.trimEnd());
}

function failure(node: NodeName, how: string): Exit {
  return new Exit(
    "failed",
    `The demo failed: the last command on ${node} ${how}. lux9 doctor checks this machine`,
  );
}
