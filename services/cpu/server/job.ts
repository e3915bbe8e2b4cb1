import { NineError, reasonOf } from "lux9";
import { c, errno, F_DUPFD_CLOEXEC, failure, OPEN } from "../../../os/libc/mod.ts";
import { openTerminal, type Sandbox, startSandbox, type Terminal } from "../../../faces/sandbox/mod.ts";
import { Input } from "./input.ts";
import { jobFiles } from "./job_files.ts";
import type { Ending, JobAnswer, JobRequest, JobStatus } from "./messages.ts";
import type { NodeLink } from "./node_link.ts";
import { Output } from "./output.ts";
import { parseRequest } from "./parse_request.ts";

/** As with ssh, the exit code for a failure that is not the command's. */
const FAILED = 255;
/** The time between SIGHUP and SIGKILL. */
const HANG_UP_MS = 2000;
/** The part of a command that status files, `lux9 ps` and the audit log show. */
const SHOWN_CHARS_MAX = 1000;

/** One command in a sandbox, with its streams. */
export class Job {
  readonly stdin: Input;
  readonly stdout: Output;
  readonly stderr: Output;
  /** A detached job outlives its clients. It stays so when one comes back. */
  isDetached = false;
  /** For the start. Default: the node's umask. */
  umask: number | undefined;
  ending: Ending | undefined;
  readonly #ended = Promise.withResolvers<Ending>();
  readonly #node: NodeLink;
  readonly #killed = new AbortController();
  #turn = new AbortController();
  #state: JobStatus["state"] = "new";
  #shown: readonly string[] = [];
  #startedAt: string | undefined;
  readonly #withoutOutputs: string[] = [];
  #sandbox: Sandbox | undefined;
  #terminal: Terminal | undefined;
  #reason: string | undefined;

  constructor(readonly id: number, readonly user: string, node: NodeLink) {
    this.#node = node;
    this.stdin = new Input(node.poller);
    this.stdout = new Output(node.poller);
    this.stderr = new Output(node.poller);
  }

  get ended(): Promise<Ending> {
    return this.#ended.promise;
  }

  /** Aborted when the present client loses the streams: it has detached, or another has attached. */
  get turn(): AbortSignal {
    return this.#turn.signal;
  }

  get status(): JobStatus {
    const { id, user, isDetached, stdout, stderr, ending } = this;
    return {
      id,
      user,
      state: this.#state,
      command: this.#shown,
      isDetached,
      hasTerminal: this.#terminal !== undefined,
      ...this.#startedAt && { startedAt: this.#startedAt },
      lostBytes: stdout.lostBytes + stderr.lostBytes,
      ...this.#withoutOutputs.length > 0 && { withoutOutputs: this.#withoutOutputs },
      ...ending,
    };
  }

  /** Resolves when the command runs. The reason for a failure is also in `ending`, since only the errno crosses `/n`. */
  async start(json: string): Promise<void> {
    if (this.#state !== "new") throw new NineError("EBUSY", `Job ${this.id} was started already`);
    this.#state = "starting";
    const held = new AsyncDisposableStack();
    try {
      const running = await this.#launch(parseRequest(json), held);
      void running.exited.then((ending) => this.#end(ending, held));
      // A client that detaches finds this failure in the status.
      if (!this.#sandbox!.hasStarted) await this.ended;
    } catch (thrown) {
      await this.#end({ code: FAILED, reason: this.#reason ?? reasonOf(thrown), hasRun: false }, held);
      throw thrown;
    }
  }

  signal(name: Deno.Signal): void {
    this.#running().signal(name);
  }

  resize(size: { rows: number; columns: number }): void {
    if (!this.#terminal) throw new NineError("ENOTTY", `Job ${this.id} has no terminal`);
    this.#running();
    if (this.stdout.fd >= 0) this.#terminal.resize(size);
  }

  /** Ends the standard input. A terminal has no half-close, so it gets ^D. Within a line, a first ^D only sends that line. */
  async endInput(signal: AbortSignal): Promise<void> {
    if (this.#terminal) await this.stdin.write(Uint8Array.from(this.stdin.isInLine ? [4, 4] : [4]), signal);
    else this.stdin.close();
  }

  /** Takes the streams from the present client. Without a new one, the oldest output makes room for more. */
  passTurn(hasClient: boolean): void {
    this.#turn.abort();
    this.#turn = new AbortController();
    for (const output of [this.stdout, this.stderr]) {
      output.dropsOldest = !hasClient;
      output.wake();
    }
  }

  /** Sends SIGHUP, and kills the job if it goes on. */
  hangUp(reason: string): void {
    if (this.#state !== "running") return this.kill(reason);
    this.#reason ??= reason;
    this.#sandbox!.signal("SIGHUP");
    const timer = setTimeout(() => this.kill(reason), HANG_UP_MS);
    void this.ended.then(() => clearTimeout(timer));
  }

  kill(reason: string): void {
    if (this.ending) return;
    this.#reason ??= reason;
    this.#killed.abort();
    if (this.#state === "new") void this.#end({ code: FAILED, reason, hasRun: false });
    else this.#sandbox?.kill();
  }

  /** Frees the streams of a job that has ended. */
  close(): void {
    for (const stream of [this.stdin, this.stdout, this.stderr]) stream.close();
  }

  async #launch(request: JobRequest, held: AsyncDisposableStack): Promise<{ exited: Promise<Ending> }> {
    const { id, user } = this;
    const { signal } = this.#killed;
    const command = this.#shown = shortened(request.command);
    const { answer, duplex, lines } = await this.#node.ask<JobAnswer>(
      { kind: "job", id, user, command },
      signal,
    );
    const closed = lines.receive();
    void closed.then(() => this.kill(`${user} may no longer run programs here, or the node stops`));
    held.defer(async () => {
      await lines.send(this.ending!).catch(() => {});
      // The node closes first: a close here would drop the line while it is still buffered.
      await closed;
      duplex.close();
    });

    const found = await Promise.allSettled(
      request.binds!.map(async (bind) => held.use(await jobFiles(bind, user, this.#node, signal))),
    );
    const binds = found.map((one) => {
      if (one.status === "rejected") throw one.reason;
      const { bind, hidesOutputs } = one.value;
      if (hidesOutputs) this.#withoutOutputs.push(bind.target);
      return bind;
    });
    using theirs = new DisposableStack();
    const stdio = this.#openStreams(request, (fd) => theirs.adopt(fd, c.close));
    const sandbox = await startSandbox({
      name: `cpu-${id}`,
      command: request.command,
      env: request.env,
      cwd: request.directory,
      cwdAlias: request.env?.PWD,
      binds,
      stdio,
      umask: this.umask,
      hasTerminal: request.terminal !== undefined,
      hidden: [answer.home],
      limits: answer.limits,
      log: (message) => console.error(`Job ${id}: ${message}`),
    });
    this.#sandbox = sandbox;
    this.#state = "running";
    this.#startedAt = new Date().toISOString();
    if (signal.aborted) sandbox.kill();
    void lines.send({ pid: sandbox.pid }).catch(() => {});
    return {
      exited: sandbox.exited.then(({ code, reason }) => ({
        code,
        hasRun: true,
        reason: this.#reason ?? reason,
      })),
    };
  }

  /** Returns the command's ends, each of which has passed through `own`. */
  #openStreams({ terminal }: JobRequest, own: (fd: number) => number): [number, number, number] {
    if (terminal) {
      const { master, slave } = this.#terminal = openTerminal(terminal);
      own(slave);
      this.stdout.connect(master);
      this.stdin.connect(c.fcntl(master, F_DUPFD_CLOEXEC, 0));
      this.stderr.close();
      return [slave, slave, slave];
    }
    // Pipes and not sockets, since a script cannot open /dev/stdout if that is a socket.
    const [stdin, stdout, stderr] = [this.stdin, this.stdout, this.stderr].map((stream) => {
      const ends = new Int32Array(2);
      if (c.pipe2(ends, OPEN.CLOEXEC) < 0) throw failure(errno(), "Cannot make a pipe");
      const [ours, theirs] = stream === this.stdin ? ends.reverse() : ends;
      stream.connect(ours);
      return own(theirs);
    });
    return [stdin, stdout, stderr];
  }

  async #end(ending: Ending, held?: AsyncDisposableStack): Promise<void> {
    this.ending = ending;
    this.#state = "ended";
    this.stdin.close();
    for (const output of [this.stdout, this.stderr]) if (output.fd < 0) output.close();
    this.#ended.resolve(ending);
    await held?.disposeAsync().catch((thrown) => console.error(`Job ${this.id}: ${reasonOf(thrown)}`));
  }

  #running(): Sandbox {
    if (this.#state === "running") return this.#sandbox!;
    throw new NineError("EINVAL", `Job ${this.id} is ${this.#state}, and not running`);
  }
}

function shortened(command: readonly string[]): string[] {
  const words: string[] = [];
  let room = SHOWN_CHARS_MAX;
  for (const word of command) {
    if (word.length >= room) return [...words, `${word.slice(0, room)}…`];
    words.push(word);
    room -= word.length + 1;
  }
  return words;
}
