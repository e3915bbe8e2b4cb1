import { type Client, type Duplex, type MaybePromise, NineError, reasonOf } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { Handover } from "../../servers/remote/handover/mod.ts";
import { type Remote, remote } from "../../servers/remote/mod.ts";
import { Child, type Instance, type Run } from "../../lib/supervisor/mod.ts";
import { PagePools } from "../../lib/supervisor/pages/mod.ts";
import type { WantedServer } from "../../node/config/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { claimOf } from "./claims.ts";
import { GrantGate } from "./grant_gate.ts";
import { ServerInstance } from "./instance.ts";
import { launchOf } from "./launch.ts";
import { ServerLog } from "./server_log.ts";
import { ServerTree } from "./server_tree.ts";
import { followResolverFiles, prepare, save, Swapper } from "./swap/mod.ts";
import type { Server, ServiceContext } from "../../node/service/declaration.ts";

export interface Surroundings {
  readonly node: ServiceContext;
  find(name: string): HostedServer | undefined;
  serveTree(name: string, duplex: Duplex): void;
  onReady(): void;
}

const HANG_SECONDS = 10;
/** How long a request waits for a server that is starting. */
const START_WAIT_MS = 35_000;
/** How long a request that was under way at a crash waits for the next instance: more than the longest back-off. */
const RESTART_WAIT_MS = 10_000;
/** After so many failed starts in a row, requests fail instead of waiting. */
const FAILED_STARTS_MAX = 3;
/** How long an idle server may take to exit. */
const STOP_MS = 3000;
const NEED_RETRY_MS = 500;
const NEVER = new AbortController().signal;

/** A server of the configuration: a supervised child, and a file server that outlives the child's instances. */
export class HostedServer {
  readonly child: Child;
  readonly log = new ServerLog();
  readonly pools = new PagePools();
  readonly handover: Handover;
  readonly swaps: Swapper;
  /** In front of the server of a part of the machine. */
  readonly gate: GrantGate | undefined;
  readonly #around: Surroundings;
  readonly #remote: Remote;
  readonly #tree: ServerTree;
  /** The instance that serves, or is about to. */
  #instance: ServerInstance | undefined;
  #client: Client | undefined;
  #run: Run | undefined;
  /** The instance is told to exit because it is idle. */
  #isRetiring = false;
  #failedStarts = 0;
  #waiting = 0;
  #changed = Promise.withResolvers<void>();
  #idleTimer: ReturnType<typeof setTimeout> | undefined;
  /** The server whose start this one waits for. */
  #awaited: string | undefined;

  constructor(readonly name: string, public entry: WantedServer, around: Surroundings) {
    this.#around = around;
    const { users, owned } = around.node;
    const current = () => this.entry;
    const hangMs = () => (this.entry.hangSeconds ?? HANG_SECONDS) * 1000;
    const ownerClaim = () => claimOf(users.owner, this.entry, users.principals);
    this.child = new Child({
      spawn: (run) => this.#spawn(run),
      onChange: () => {
        this.#onChange();
        this.swaps.onPhase();
      },
      onLog: (text) => this.log.add("lux9", text),
    });
    this.#remote = remote(() => Promise.resolve(this.#client!), {
      name: `The server ${name}`,
      redials: false,
      waitMs: RESTART_WAIT_MS,
      // The entry may change while the link stays.
      get uname() {
        return ownerClaim().uname;
      },
      nUname: ownerClaim().nUname,
      get aname() {
        return current().aname;
      },
      get silentMs() {
        return hangMs();
      },
      get keepsWrites() {
        return current().builtin === "host" || current().plainFiles;
      },
      get hasPlainFiles() {
        return current().plainFiles;
      },
      claimOf: (user) => user.standing === "owner" ? undefined : claimOf(user, this.entry, users.principals),
    });
    this.handover = new Handover(this.#remote);
    this.swaps = new Swapper(this, around.node, (text) => this.log.add("lux9", text));
    this.#tree = new ServerTree(this.handover.server as Server, {
      name,
      owned,
      entry: current,
      hangMs,
      isServing: () => this.isServing,
      isStarting: () => this.child.state.phase.name === "starting" && this.#failedStarts === 0,
      whenServing: (signal) => this.whenServing(signal),
      onHung: (reason) => this.swaps.isHolding ? undefined : this.#instance?.kill(reason),
    });
    this.gate = entry.part ? new GrantGate(this.#tree.server, entry.part, around.node) : undefined;
  }

  /** The server's files, for the namespace. */
  get files(): Server {
    return (this.gate ?? this.#tree).server;
  }

  get instance(): ServerInstance | undefined {
    return this.#instance;
  }

  get isServing(): boolean {
    return this.child.state.phase.name === "running" && !this.#isRetiring &&
      (this.#remote.isConnected || this.swaps.isHolding);
  }

  /** Whether a request would be answered, as far as the node knows. */
  get isWorking(): boolean {
    const { phase: { name }, failures } = this.child.state;
    return this.isServing || this.#isRetiring || name === "resting" ||
      name === "starting" && failures === 0 && this.#awaited === undefined;
  }

  /** The server's trouble, for the status. */
  get lastError(): string | undefined {
    const reported = this.#instance?.lastError;
    return this.child.lastError ?? (this.#awaited && `waits for ${this.#awaited}`) ?? this.swaps.lastError ??
      (reported && `reports that ${reported}`);
  }

  /** Starts it if it rests, and waits until it serves. Throws ENOTCONN with the reason if it does not. */
  whenServing(signal = NEVER, failedStartsMax = FAILED_STARTS_MAX): MaybePromise<void> {
    if (!this.isServing) return this.#untilServing(signal, failedStartsMax);
  }

  /** Starts a new instance now, also if it was stopped or backs off. */
  restart(): void {
    this.#failedStarts = 0;
    this.child.send("restart");
  }

  /** Takes an entry that needs no new process. */
  update(entry: WantedServer): void {
    this.entry = entry;
    this.#configure();
    this.#watchIdleness();
  }

  /** An instance that is loading. It does not serve before its `start`. */
  newInstance(entry: WantedServer): ServerInstance {
    const { node, serveTree } = this.#around;
    return new ServerInstance({
      launch: () => launchOf(this.name, entry, node, this.log),
      log: this.log,
      pools: this.pools,
      client: { principals: node.users.principals, flushMs: 1000 },
      serveTree: (duplex) => serveTree(this.name, duplex),
      onChange: entry.builtin === undefined ? undefined : ({ name, event }) => {
        const path = `${this.entry.at ?? `/srv/${this.name}`}/${name}`;
        return node.namespace.changed([{ event, path, user: `srv:${this.name}` }], node.call);
      },
    });
  }

  /** For a swap: see `Swappable`. */
  replaceInstance(instance: ServerInstance | undefined): (reason: string) => void {
    this.#instance = undefined;
    if (instance) {
      this.#adopt(instance);
      this.#followData(instance);
      this.#followResolverFiles(instance);
    }
    this.#configure();
    this.#onChange();
    this.#watchIdleness();
    return this.#run!.exited;
  }

  async close(): Promise<void> {
    clearTimeout(this.#idleTimer);
    await Promise.all([this.swaps.close(), this.child.close()]);
    this.#onChange();
    this.#tree.close();
    await this.#remote.close();
    this.log.close();
  }

  async #untilServing(signal: AbortSignal, failedStartsMax: number): Promise<void> {
    const deadlineMs = performance.now() + START_WAIT_MS;
    this.#waiting++;
    try {
      while (!this.isServing) {
        const { promise: changed } = this.#changed;
        this.child.send("need");
        const leftMs = deadlineMs - performance.now();
        const obstacle = this.#obstacle(failedStartsMax) ??
          (leftMs <= 0 ? this.lastError ?? "is still starting" : undefined);
        if (obstacle) throw new NineError("ENOTCONN", `The server ${this.name} ${obstacle}`);
        await within(leftMs, orAborted(changed, signal));
      }
    } finally {
      this.#waiting--;
    }
  }

  /** Why it is of no use to wait for it. */
  #obstacle(failedStartsMax: number): string | undefined {
    const { phase, death } = this.child.state;
    if (phase.name === "stopped" || phase.name === "stopping" && phase.by === "stop") {
      return `is stopped: lux9 server restart ${this.name} starts it`;
    }
    if (this.#failedStarts >= failedStartsMax) return `cannot start: ${death?.reason}`;
    const awaited = this.#awaited === undefined ? undefined : this.#around.find(this.#awaited);
    const behind = awaited && awaited.#obstacle(FAILED_STARTS_MAX);
    return behind && `needs ${this.#awaited}, which ${behind}`;
  }

  #configure(): void {
    const instance = this.#instance;
    if (!this.entry.liveOptions) return;
    // The options may be rights, so a process that refuses them must not go on.
    instance?.configure(this.entry.options ?? {}).catch((thrown) => instance.kill(reasonOf(thrown)));
  }

  #onChange(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }

  #spawn(run: Run): Instance {
    this.#run = run;
    const cancel = new AbortController();
    void this.#start(run, cancel.signal);
    const instance = () => this.#instance;
    return {
      get pid() {
        return instance()?.pid;
      },
      stop: () => this.#instance ? this.#instance.stop() : cancel.abort(),
      kill: (reason) => this.#instance ? this.#instance.kill(reason) : cancel.abort(),
      memory: () => this.#instance?.memory() ?? Promise.resolve(undefined),
    };
  }

  async #start(run: Run, cancelled: AbortSignal): Promise<void> {
    for (const need of this.entry.needs ?? []) await this.#waitFor(need, cancelled);
    if (cancelled.aborted) return run.exited("stopped");
    const instance = this.swaps.nextInstance();
    this.#adopt(instance);
    try {
      this.#client = await this.swaps.start(instance);
      await this.#remote.renew();
    } catch (thrown) {
      return instance.kill(reasonOf(thrown));
    }
    if (this.#instance !== instance) return;
    this.#failedStarts = 0;
    this.#configure();
    run.ready();
    this.swaps.onReady(instance);
    this.#watchDevice(instance);
    this.#followData(instance);
    this.#followResolverFiles(instance);
    this.#watchIdleness();
    this.#around.onReady();
  }

  async #waitFor(need: string, cancelled: AbortSignal): Promise<void> {
    this.#awaited = need;
    while (!cancelled.aborted) {
      try {
        await this.#around.find(need)?.whenServing(cancelled);
        break;
      } catch {
        this.#onChange();
        await within(NEED_RETRY_MS, orAborted(new Promise(() => {}), cancelled)).catch(() => {});
      }
    }
    this.#awaited = undefined;
  }

  /** Makes this the server's instance. The end of an earlier one then no longer concerns the supervisor. */
  #adopt(instance: ServerInstance): void {
    this.#instance = instance;
    instance.exited.then((reason) => {
      if (this.#instance !== instance || this.swaps.expectsExit) return;
      const hasRetired = this.#isRetiring;
      this.#instance = undefined;
      this.#isRetiring = false;
      clearTimeout(this.#idleTimer);
      const { phase } = this.child.state;
      if (phase.name === "starting") this.#failedStarts++;
      if (!hasRetired && (phase.name !== "stopping" || phase.by === "kill")) {
        this.swaps.onDied(instance, reason, this.#failedStarts);
      }
      this.#run!.exited(hasRetired ? undefined : reason, instance.errorKind);
    });
  }

  #followData({ launch, exited }: ServerInstance): void {
    launch?.followData?.(exited).catch((thrown) =>
      this.log.add("lux9", `new files beside its code appear only after a restart: ${reasonOf(thrown)}`)
    );
  }

  #followResolverFiles(instance: ServerInstance): void {
    void followResolverFiles(instance, {
      isSettled: () => this.#instance === instance && this.isServing && !this.swaps.isSwapping,
      renew: () => this.swaps.renew(),
      log: (text) => this.log.add("lux9", text),
    });
  }

  #watchDevice(instance: ServerInstance): void {
    const watch = instance.launch?.watch;
    if (!watch) return;
    const timer = setInterval(async () => {
      const hasChanged = await watch.hasChanged(instance.lastError !== undefined).catch(() => false);
      if (!hasChanged || this.#instance !== instance || !this.isServing) return;
      this.log.add("lux9", "its device has changed");
      this.restart();
    }, watch.everyMs);
    instance.exited.then(() => clearInterval(timer));
  }

  /** Lets the process exit once it has had no request and no open file for `idleSeconds`. */
  #watchIdleness(): void {
    clearTimeout(this.#idleTimer);
    const { idleSeconds } = this.entry;
    const instance = this.#instance;
    if (idleSeconds === undefined || instance === undefined || !this.isServing) return;
    const isUsed = () => this.#waiting > 0 || this.swaps.isSwapping;
    const leftMs = idleSeconds * 1000 - (isUsed() ? 0 : this.#tree.idleMs);
    this.#idleTimer = setTimeout(() => {
      if (this.#instance !== instance || isUsed() || this.#tree.idleMs < idleSeconds * 1000) {
        return this.#watchIdleness();
      }
      if (this.isServing) {
        void this.#retire(instance, () => !isUsed() && this.#tree.idleMs >= idleSeconds * 1000);
      }
    }, leftMs > 0 ? leftMs : idleSeconds * 1000);
  }

  /** Stops an idle instance, and keeps its state for the next. It stays if it cannot save, or was used while it saved. */
  async #retire(instance: ServerInstance, isIdle: () => boolean): Promise<void> {
    const { requests } = this.handover;
    const saved = await prepare(instance).then(() => save(instance)).catch((thrown) => {
      if (this.#instance === instance) {
        this.log.add("lux9", `is idle, but keeps running: ${reasonOf(thrown)}`);
      }
    });
    if (this.#instance !== instance || !this.isServing) return;
    if (!saved || this.handover.requests !== requests || !isIdle()) return this.#watchIdleness();
    this.swaps.idleState = saved.pieces.length > 0 ? saved : undefined;
    this.#isRetiring = true;
    instance.stop();
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => instance.kill("idle"), STOP_MS);
  }
}
