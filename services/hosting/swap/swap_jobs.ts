import { type Client, NineError } from "../../../9p/mod.ts";
import type { Handover } from "../../../servers/remote/handover/mod.ts";
import { type Child, STOP_MS } from "../../../lib/supervisor/mod.ts";
import type { SwapJob } from "../../../lib/supervisor/swap_step.ts";
import type { WantedServer } from "../../../node/config/mod.ts";
import type { ServerInstance } from "../instance.ts";
import { within } from "../../../lib/async/pause.ts";
import { keepsFiles } from "./state_folder.ts";
import { adopt, prepare, restore, save, type Saved } from "./transfer.ts";
import type { Code, Version } from "./version.ts";
import type { WayBack } from "./way_back.ts";

/** The parts of a hosted server that a swap needs. */
export interface Swappable {
  readonly name: string;
  readonly child: Child;
  readonly handover: Handover;
  entry: WantedServer;
  readonly instance: ServerInstance | undefined;
  readonly isServing: boolean;
  newInstance(entry: WantedServer): ServerInstance;
  restart(): void;
  update(entry: WantedServer): void;
  /** Makes this the server's instance, unnoticed by the supervisor. Undefined: none serves, and the caller reports the exit. */
  replaceInstance(instance: ServerInstance | undefined): (reason: string) => void;
}

export interface SwapTerms {
  /** The entry that the old version runs under. */
  readonly before: WantedServer;
  /** A configuration is going back. */
  readonly isUndo: boolean;
  /** The swap fails if the state folder cannot be copied. */
  readonly needsCopy: boolean;
  /** For an export: runs while no instance has the state, in place of the copy for the way back. */
  readonly whileStopped?: (saved: Saved, signal: AbortSignal) => Promise<void>;
}

/** How long a process that has hung up may take to exit, which gives the better reason. */
const EXIT_MS = 500;

/** The work of one swap: its instances, and the state that goes from one to the other. `swapStep` decides on the order. */
export class SwapJobs {
  /** The instance that served when requests were held. */
  old: ServerInstance | undefined;
  /** The instance that is to serve next. */
  next: ServerInstance | undefined;
  saved: Saved | undefined;
  heldAtMs: number | undefined;
  /** The connection of the next instance, if it was started beside the old one. */
  #early: Client | undefined;
  /** Files have appeared since then, which it may not have seen. */
  #isOutdated = false;
  #copying: Promise<void> | undefined;
  /** Instances that were given up. They must be gone before another opens their files. */
  readonly #killed: ServerInstance[] = [];

  constructor(
    readonly server: Swappable,
    readonly wayBack: WayBack,
    readonly version: Version,
    readonly terms: SwapTerms,
  ) {}

  /** Does a job but `restart`, and returns the fields of its event `done`. `current` is the version that serves. */
  async run(
    job: Exclude<SwapJob, "restart">,
    current: Version,
    signal: AbortSignal,
  ): Promise<{ isServing?: boolean; keepsFiles?: boolean } | undefined> {
    const { server } = this;
    switch (job) {
      case "load":
        await this.#load(signal);
        return { isServing: server.isServing };
      case "hold":
        this.old = server.instance!;
        this.heldAtMs = performance.now();
        await server.handover.hold(signal);
        return undefined;
      case "save": {
        const [saved, hasFiles] = await Promise.all([
          prepare(this.old!).then(() => save(this.old!, signal)),
          this.#keepsFiles(),
        ]);
        this.saved = saved;
        return { keepsFiles: hasFiles || saved.hasStop };
      }
      case "stop":
        await stopInstance(this.old!);
        this.#isOutdated = this.#early !== undefined && await this.#keepsFiles();
        if (this.#isOutdated) await this.abandon();
        signal.throwIfAborted();
        if (this.terms.whileStopped) await this.terms.whileStopped(this.saved!, signal);
        else if (!this.#early) await this.copyState();
        return undefined;
      case "switch":
        if (this.#isOutdated) await this.#replaceNext(this.version.code, signal);
        await this.#switch(false, signal);
        return undefined;
      case "return":
        await this.#replaceNext(current.code, signal, this.old);
        await this.wayBack.copy.putBack();
        await this.#switch(true, signal);
        return undefined;
    }
  }

  /** Whether the state folder was copied for this swap, if it could be. */
  get hasCopied(): boolean {
    return this.#copying !== undefined;
  }

  /** Call it when no process has the state folder open. */
  copyState(): Promise<void> {
    return this.#copying = this.wayBack.beforeStart(this.version, this.terms);
  }

  /** Kills the next instance, and `other`. Resolves when all that were given up are gone. */
  async abandon(other?: ServerInstance): Promise<void> {
    for (const instance of [this.next, other]) {
      instance?.kill("the swap was given up");
      if (instance) this.#killed.push(instance);
    }
    this.next = this.#early = undefined;
    await Promise.all(this.#killed.map(({ exited }) => exited));
    await this.#copying?.catch(() => {});
  }

  async #load(signal: AbortSignal): Promise<void> {
    const { server, version } = this;
    const next = this.next = server.newInstance({ ...server.entry, ...version.code });
    // Clients need not wait for the old instance to load its part. If it cannot, `save` fails.
    const old = server.isServing ? within(EXIT_MS, prepare(server.instance!).catch(() => {})) : undefined;
    await Promise.all([prepare(next), old]);
    // A server opens its files when it starts, so it can start beside the old one only if that has none.
    if (!server.isServing || await this.#keepsFiles()) return;
    signal.throwIfAborted();
    this.#early = await next.start();
  }

  /** The loaded instance for the supervisor to start, unless it has started already. */
  takeLoaded(): ServerInstance {
    if (this.#early) void this.abandon();
    return this.next ??= this.server.newInstance(this.server.entry);
  }

  async #replaceNext(code: Code, signal: AbortSignal, other?: ServerInstance): Promise<void> {
    signal.throwIfAborted();
    await this.abandon(other);
    signal.throwIfAborted();
    this.next = this.server.newInstance({ ...this.server.entry, ...code });
  }

  async #switch(isForced: boolean, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const next = this.next!;
    const saved = this.saved!;
    await prepare(next);
    const client: Client = this.#early ?? await next.start();
    await restore(next, saved, isForced || this.terms.isUndo);
    try {
      await this.server.handover.switchTo(client, {
        signal,
        isForced,
        adopt: (fids) => adopt(next, saved, fids),
      });
    } catch (thrown) {
      const reason = client.end && await within(EXIT_MS, next.exited);
      throw reason ? new NineError("EIO", reason) : thrown;
    }
  }

  #keepsFiles(): Promise<boolean> {
    if (this.terms.whileStopped) return Promise.resolve(true);
    return keepsFiles([this.terms.before, this.server.entry], this.wayBack.copy.stateFolder);
  }
}

/** Resolves when it has exited. */
export async function stopInstance(instance: ServerInstance): Promise<void> {
  instance.stop();
  if (await within(STOP_MS, instance.exited) === undefined) instance.kill("did not stop");
  await instance.exited;
}
