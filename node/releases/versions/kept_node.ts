import { within } from "../../../lib/async/pause.ts";
import { removeQuietly } from "../../../os/mod.ts";
import { ControlChannel } from "../../../sdk/control/mod.ts";
import { FROM_NODE, type FromKeeper, type FromNode, KEEPER_VARIABLE } from "./messages.ts";
import type { LaunchCommand } from "./launch_command.ts";

/** How long the last words of a node may take to arrive after its exit. Its children may hold the pipe open for ever. */
const LAST_WORDS_MS = 100;
const TAIL_LENGTH = 4096;

export interface Exited {
  readonly kind: "exited";
  readonly code: number;
  /** Such as `ended with code 1: error: …`. */
  readonly reason: string;
}

/** A node as its keeper sees it: its messages in their order, and then its exit. */
export class KeptNode {
  send: (message: FromKeeper) => void = () => {};
  /** Set once somebody has told it to stop. */
  isStopping = false;
  readonly #queue: FromNode[] = [];
  readonly #exited = Promise.withResolvers<Exited>();
  #exit: Exited | undefined;
  #wake = () => {};

  constructor(readonly signal: (name: "SIGTERM" | "SIGKILL") => void) {}

  get exited(): Promise<Exited> {
    return this.#exited.promise;
  }

  receive(event: FromNode | Exited): void {
    if (event.kind === "exited") this.#exited.resolve(this.#exit = event);
    else if (event.kind === "stopping") this.isStopping = true;
    else this.#queue.push(event);
    this.#wake();
  }

  /** Undefined if it says nothing for that long. */
  async next(ms = Infinity): Promise<FromNode | Exited | undefined> {
    const until = performance.now() + ms;
    while (this.#queue.length === 0 && !this.#exit && performance.now() < until) {
      const woken = new Promise<void>((wake) => this.#wake = wake);
      await (ms === Infinity ? woken : within(until - performance.now(), woken));
    }
    return this.#queue.shift() ?? this.#exit;
  }

  /** Resolves when it has exited. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.exited;
  }

  /** Has it stop without unmounting, and kills it after that time. */
  async leave(ms: number): Promise<void> {
    this.send({ kind: "leave" });
    if (!await within(ms, this.exited)) await this.kill();
  }
}

export interface SpawnOptions {
  readonly launch: LaunchCommand;
  readonly socket: string;
  /** Passes its standard error through this process, to name its last line when it ends. */
  readonly keepsLastWords: boolean;
}

/** Starts a node, which connects to `socket` when it has loaded. Call it again only after that, or after the exit. */
export function spawnNode({ launch, socket, keepsLastWords }: SpawnOptions): KeptNode {
  removeQuietly(socket);
  const listener = Deno.listen({ transport: "unix", path: socket });
  using undone = new DisposableStack();
  undone.use(listener);
  const child = new Deno.Command(launch.command, {
    args: [...launch.args],
    env: { ...launch.env, [KEEPER_VARIABLE]: socket },
    stdin: "null",
    stderr: keepsLastWords ? "piped" : "inherit",
  }).spawn();
  const listening = undone.move();
  const node = new KeptNode((name) => {
    try {
      child.kill(name);
    } catch { /* It has exited. */ }
  });
  let tail = "";

  async function passErrors(): Promise<void> {
    for await (const bytes of child.stderr) {
      tail = (tail + new TextDecoder().decode(bytes)).slice(-TAIL_LENGTH);
      try {
        for (let at = 0; at < bytes.length;) at += Deno.stderr.writeSync(bytes.subarray(at));
      } catch { /* The log's disk is full. */ }
    }
  }

  async function listen(): Promise<void> {
    const conn = await listener.accept().finally(() => listening.dispose());
    // A message of a later version is skipped.
    const channel = new ControlChannel<FromNode | undefined, FromKeeper>(
      conn,
      (json) => FROM_NODE.safeParse(json).data,
    );
    node.send = (message) => void channel.send(message);
    try {
      for await (const { message } of channel.messages()) if (message) node.receive(message);
    } finally {
      channel.close();
    }
  }

  const said = Promise.allSettled([listen(), keepsLastWords && passErrors()]);
  child.status.then(async ({ code, signal }) => {
    listening.dispose();
    await within(LAST_WORDS_MS, said);
    const how = signal ? `was killed by ${signal}` : `ended with code ${code}`;
    node.receive({ kind: "exited", code, reason: [how, ...lastError(tail)].join(": ") });
  });
  return node;
}

/** The last line in which Deno or Lux9 reports an error. */
function lastError(text: string): string[] {
  // deno-lint-ignore no-control-regex
  const lines = text.replace(/\x1b\[[\d;]*m/g, "").split("\n");
  return lines.filter((line) => /^(\S+Z )?(error|lux9): /.test(line)).slice(-1)
    .map((line) => line.replace(/^.*?(error|lux9): /, ""));
}
