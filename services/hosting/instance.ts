import { isDeepStrictEqual } from "node:util";
import { Client, type ClientOptions, type Duplex, NineError, reasonOf, Tree } from "../../9p/mod.ts";
import { DescriptorStream } from "../../lib/io/descriptor_stream.ts";
import { PAGE_BYTES } from "../../lib/pages/page.ts";
import { c, SOCK_SEQPACKET } from "../../os/libc/mod.ts";
import { type ErrorKind, errorKindOf, Subscribers } from "../../os/mod.ts";
import { ControlChannel, FD, type Order, type Received, type Report } from "../../sdk/control/mod.ts";
import { parseReport } from "../../sdk/launch/mod.ts";
import { type Confined as Process, socketPair, startConfined } from "../../lib/supervisor/confine/mod.ts";
import type { PagePool, PagePools } from "../../lib/supervisor/pages/mod.ts";
import { escapeText } from "../../lib/text/escape.ts";
import { pause, within } from "../../lib/async/pause.ts";
import type { Launch } from "./launch.ts";
import { NetChannel } from "./net_channel.ts";
import type { ServerLog } from "./server_log.ts";

export interface InstanceOptions {
  /** Prepares the process. A failure is the reason of the instance's end. */
  launch(): Promise<Launch>;
  readonly log: ServerLog;
  readonly client: ClientOptions;
  readonly pools: PagePools;
  /** Serves the node's tree to the process. */
  serveTree(duplex: Duplex): void;
  /** Only for a built-in server. */
  readonly onChange?: (change: Extract<Report, { kind: "changed" }>) => Promise<void>;
}

/** How long loading may take, and then how long the answer to Tattach may take. */
const START_MS = 30_000;
/** How long a process whose connection has ended may take to exit by itself, which gives the better reason. */
const EXIT_MS = 200;
/** How long a program may take over SIGTERM before its input ends, and how often that is tried. */
const HANG_UP_MS = 20;
/** Reports that the node has not asked for. A cancelled swap leaves a few. */
const UNHEARD_MAX = 10_000;
/** Keeps a flood of reports from taking the node's time. */
const ERROR_PAUSE_MS = 10;
/** A page's worth of data and a header, also where there is no pool. */
const MODULE_MSIZE = PAGE_BYTES + 24;

const LISTENER_ADVICE =
  ". A hosted program must speak 9P on its standard input and output. If it only listens on a socket, run it yourself, and use lux9 import";

/** One process of a server, with its channels. A module is loaded at once; nothing serves before `start`. */
export class ServerInstance {
  /** The module is imported, and has not touched its state. A program is not started yet. Rejects if the instance ends. */
  readonly loaded: Promise<void>;
  /** The reason of its end, once the process is gone and all its descriptors are closed. */
  readonly exited: Promise<string>;
  /** The kind of the error that has ended it, if that error has one. */
  errorKind: ErrorKind | undefined;
  /** Every report of the control channel. */
  readonly reports = new Subscribers<[Received<Report>]>();
  /** The reason why the server does not work, as it has reported. */
  lastError: string | undefined;
  /** Something for the owner to look at, in a server that works. */
  notice: string | undefined;
  netChannel: NetChannel | undefined;
  readonly #options: InstanceOptions;
  readonly #exited = Promise.withResolvers<string>();
  readonly #streams: Duplex[] = [];
  #launch: Launch | undefined;
  #process: Process | undefined;
  #isSpawned = false;
  #served: Duplex | undefined;
  #client: Client | undefined;
  #pool: PagePool | undefined;
  #channel: ControlChannel<Report, Order> | undefined;
  /** Known before the process has gone: why it was killed, or what it reported. */
  #reason: string | undefined;
  #isKilled = false;
  #isStopping = false;
  #isOver = false;
  #isReady = false;
  /** The module's options, once they differ from those of its start. */
  #configured: object | undefined;
  #exitTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: InstanceOptions) {
    this.#options = options;
    this.exited = this.#exited.promise;
    this.loaded = this.#step("did not load", () => this.#load());
    this.loaded.catch(() => {});
  }

  get pid(): number | undefined {
    return this.#process?.pid;
  }

  get fences(): Process["fences"] | undefined {
    return this.#process?.fences;
  }

  /** Undefined also for the server of `/net`, since the node looks its names up. */
  get replacedFile(): Process["replacedFile"] {
    return this.netChannel ? undefined : this.#process?.replacedFile;
  }

  get launch(): Launch | undefined {
    return this.#launch;
  }

  memory(): ReturnType<Process["memory"]> {
    return this.#process?.memory() ?? Promise.resolve(undefined);
  }

  /** Lets it serve, and resolves with its connection once it has answered Tattach. Rejects if the instance ends. */
  async start(): Promise<Client> {
    await this.loaded;
    return await this.#step("did not answer Tattach", async () => {
      const launch = this.#launch!;
      if (launch.load) void this.send({ kind: "start" });
      else await this.#spawn(launch);
      const client = this.#client = await Client.start(this.#served!, {
        sendsFlags: launch.load !== undefined,
        ...this.#options.client,
        ...launch.load && { msize: MODULE_MSIZE },
      });
      client.ended.then((end) => this.#lost(end));
      const { root } = await Tree.attach(client, launch.attach);
      if (!root.isDirectory) throw new NineError("ENOTDIR", "its root is not a directory");
      root.letGo();
      await launch.onReady?.();
      this.#isReady = true;
      return client;
    }, this.#launch!.load ? "" : LISTENER_ADVICE);
  }

  send(order: Order, data?: Uint8Array): Promise<void> {
    return this.#channel?.send(order, data) ?? Promise.resolve();
  }

  /** Sends an order, and resolves when `isAnswer` is true for a report. Rejects with the reason if the instance ends. */
  ask(order: Order, isAnswer: (received: Received<Report>) => boolean, data?: Uint8Array): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    void this.send(order, data);
    const unsubscribe = this.reports.subscribe((received) => {
      try {
        if (isAnswer(received)) resolve();
      } catch (thrown) {
        reject(thrown);
      }
    });
    this.exited.then((reason) => reject(new NineError("EIO", reason)));
    return promise.finally(unsubscribe);
  }

  /** Gives a module that serves other options, unless it has these. Rejects if it refuses them. */
  async configure(options: Readonly<Record<string, unknown>>): Promise<void> {
    const load = this.#isReady && this.#launch!.load;
    if (!load || isDeepStrictEqual(options, this.#configured ?? load.options)) return;
    this.#configured = options;
    using _timer = setTimeout(
      () => this.kill(`did not take its options within ${START_MS / 1000} s`),
      START_MS,
    );
    await this.ask({ kind: "configure", options }, ({ message }) => {
      if (message.kind !== "configured") return false;
      if (message.failure === undefined) return true;
      throw new NineError("EINVAL", this.#options.log.withoutSecrets(message.failure));
    });
  }

  /** Asks it to finish its work and exit. */
  stop(): void {
    this.#isStopping = true;
    if (!this.#isReady) this.kill("stopped");
    else if (this.#channel) void this.send({ kind: "stop" });
    else {
      this.#process!.signal("SIGTERM");
      this.#hangUpWhenIdle();
    }
  }

  kill(reason: string): void {
    if (this.#isOver) return;
    this.#reason ??= reason;
    this.#isKilled = true;
    if (this.#isSpawned) this.#process?.signal("SIGKILL");
    else this.#end(reason);
  }

  /** Runs a step of the start under a deadline. Its failure ends the instance, and is thrown as the reason of that end. */
  async #step<T>(late: string, step: () => Promise<T>, advice = ""): Promise<T> {
    const timer = setTimeout(() => this.kill(`${late} within ${START_MS / 1000} s${advice}`), START_MS);
    const ended = this.exited.then((reason) => Promise.reject(new NineError("EIO", reason)));
    try {
      return await Promise.race([ended, step().catch((thrown) => (this.#lost(thrown), ended))]);
    } finally {
      clearTimeout(timer);
    }
  }

  async #load(): Promise<void> {
    const launch = this.#launch = await this.#options.launch();
    if (!launch.load) return;
    const loaded = Promise.withResolvers<void>();
    const unsubscribe = this.reports.subscribe(({ message }) =>
      message.kind === "loaded" && loaded.resolve()
    );
    await this.#spawn(launch);
    void this.send(launch.load);
    await loaded.promise.finally(unsubscribe);
  }

  async #spawn({ process: options, load, handsOver }: Launch): Promise<void> {
    if (this.#isOver) throw new NineError("EINTR", "It has ended");
    const descriptors: Record<number, number> = {};
    const connect = (...numbers: number[]): Duplex => {
      const [ours, theirs] = socketPair();
      for (const number of numbers) descriptors[number] = theirs;
      this.#streams.push(new DescriptorStream(ours));
      return this.#streams.at(-1)!;
    };
    let starting: Promise<Process>;
    let output: Promise<string | undefined>;
    let listening = Promise.resolve();
    try {
      this.#served = load ? connect(FD.served) : connect(0, 1);
      output = this.#options.log.take(load ? connect(1, 2) : connect(2));
      if (load) {
        this.#channel = new ControlChannel(connect(FD.control), parseReport);
        listening = this.#listen(this.#channel).catch((thrown) => this.kill(reasonOf(thrown)));
        this.#options.serveTree(connect(FD.tree));
        this.#pool = this.#options.pools.open();
        Object.assign(this.#served, { pages: this.#pool });
      }
      if (handsOver) {
        const [ours, theirs] = socketPair(SOCK_SEQPACKET);
        descriptors[FD.sockets] = theirs;
        this.netChannel = new NetChannel(ours);
      }
      const pool: typeof descriptors = this.#pool ? { [FD.pages]: this.#pool.fd } : {};
      starting = startConfined({ ...options, descriptors: { ...descriptors, ...pool } });
    } finally {
      for (const fd of new Set(Object.values(descriptors))) c.close(fd);
    }
    this.#isSpawned = true;
    const process = this.#process = await starting.catch((thrown) => {
      this.#isSpawned = false;
      throw thrown;
    });
    if (this.#isKilled) process.signal("SIGKILL");
    process.exited.then(async (reason) => {
      const wasKilled = await process.killedBy !== undefined;
      // The last words of a program that fails to start usually say why. A module's last report may still be unread.
      const [last] = await Promise.all([within(EXIT_MS, output), within(EXIT_MS, listening)]);
      if (this.#reason !== undefined || this.#isReady) this.#end(this.#reason ?? reason);
      else if (last !== undefined) {
        this.#end(`${reason}: ${last}${!load && /\b(listen|bind)/i.test(last) ? LISTENER_ADVICE : ""}`);
      } else if (load || wasKilled) this.#end(reason);
      else this.#end(`${reason} before it answered in 9P on its standard output`);
    });
  }

  async #listen(channel: ControlChannel<Report, Order>): Promise<void> {
    let unheard = 0;
    for await (const received of channel.messages()) {
      const { message } = received;
      const { onChange } = this.#options;
      if (onChange && (message.kind === "changed" || message.kind === "notice")) {
        if (message.kind === "changed") await onChange(message);
        else this.notice = message.text && escapeText(message.text);
        continue;
      }
      if (received.message.kind === "trouble") {
        const { text } = received.message;
        this.lastError = text && escapeText(this.#options.log.withoutSecrets(text));
        this.#options.log.add("lux9", this.lastError ? `reports: ${this.lastError}` : "works again");
        await pause(ERROR_PAUSE_MS);
        continue;
      }
      if (this.reports.size === 0 && ++unheard > UNHEARD_MAX) return this.kill("flooded its control channel");
      if (received.message.kind === "failed") this.#reason ??= received.message.reason;
      this.reports.emit(received);
    }
  }

  /** Some programs, such as diod, exit only when their input has ended too. */
  #hangUpWhenIdle(): void {
    if (this.#isOver) return;
    clearTimeout(this.#exitTimer);
    this.#exitTimer = setTimeout(
      () => this.#client!.inFlight === 0 ? this.#served!.close() : this.#hangUpWhenIdle(),
      HANG_UP_MS,
    );
  }

  /** The instance is of no use without its connection. */
  #lost(thrown: unknown): void {
    if (this.#isOver || this.#isStopping && this.#process) return;
    this.errorKind ??= errorKindOf(thrown);
    const isHangUp = thrown instanceof NineError && thrown.code === "ECONNRESET";
    if (!isHangUp || !this.#process) return this.kill(reasonOf(thrown));
    this.#exitTimer ??= setTimeout(() => this.kill("closed its 9P connection"), EXIT_MS);
  }

  #end(reason: string): void {
    this.#isOver = true;
    clearTimeout(this.#exitTimer);
    for (const stream of this.#streams) stream.close();
    this.#pool?.close();
    this.#exited.resolve(this.#options.log.withoutSecrets(reason));
  }
}
