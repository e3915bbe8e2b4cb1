import { pause } from "../../../lib/async/pause.ts";
import { exists, isWithin, joinPath, NineError, reasonOf } from "../../../os/mod.ts";
import { compareVersions } from "../manifest/mod.ts";
import { KeeperLink } from "./keeper_link.ts";
import { KeptNode, spawnNode } from "./kept_node.ts";
import { type LaunchCommand, launchCommand } from "./launch_command.ts";
import { COUNTS_STARTS_VARIABLE } from "./messages.ts";
import { whyOutgrown } from "./outgrown.ts";
import { CRASH_LOOP, Starts } from "./starts.ts";
import { afterTrial, type Trial, type TrialEnd, type VersionsState } from "./state.ts";
import type { VersionsFolder } from "./versions_folder.ts";
import { retreat, wayBack } from "./way_back.ts";

/** How long a node may take to stop before it is killed. Its volumes recover from their logs then. */
const LEAVE_MS = 60_000;
const FAILED_LEAVE_MS = 5000;
/** A trial that is silent for this part of its time hangs. */
const SILENT_PART = 1 / 8;
const SILENT_MS_MIN = 5000;
const WRITE_RETRY_MS = 2000;
const STOPPED: TrialEnd = { kind: "interrupted", reason: "the node was stopped during the trial" };

export interface UpdateSupervisorOptions {
  readonly versions: VersionsFolder;
  /** The program of this process. */
  readonly installed: { readonly version: string; readonly folder: string };
  /** The arguments and added environment of `lux9 up`. */
  readonly args: readonly string[];
  env(trial: Trial | undefined): Record<string, string>;
  say(message: string): void;
  readonly launchCommand?: (folder: string) => LaunchCommand;
}

/**
 * Runs the version that a home's state names as its child, and carries out trials: it loads the new version beside the old, lets
 * the old one leave, and brings it back unless the new one reports health in time. It is the only writer of that state, so the
 * caller must exclude other keepers.
 */
export class UpdateSupervisor {
  readonly #options: UpdateSupervisorOptions;
  readonly #starts: Starts;
  readonly #nodes = new Set<KeptNode>();
  readonly #stop = new AbortController();
  #state: VersionsState = {};
  /** Whether the disk lacks `#state`. */
  #isUnwritten = false;

  constructor(options: UpdateSupervisorOptions) {
    this.#options = options;
    this.#starts = new Starts(options.versions.home);
  }

  /** Starts the current version. Resolves with the exit code of the last node. */
  async run(): Promise<number> {
    await this.#recover();
    return await this.#keep(await this.#start());
  }

  /**
   * Keeps the node of this process, whose home has never been updated. The caller stops that node when `link.ending` resolves,
   * and resolves `stopped` whenever it has stopped.
   */
  adopt(stopped: Promise<unknown>): { readonly link: KeeperLink; readonly code: Promise<number> } {
    const node = new KeptNode(() => {});
    const link = new KeeperLink((message) => node.receive(message));
    node.send = (message) => link.receive(message);
    const exit = (code: number) => () => node.receive({ kind: "exited", code, reason: "stopped" });
    stopped.then(exit(0), exit(1));
    return { link, code: this.#keep(node) };
  }

  /** Stops the node, and starts no other. */
  stop(): void {
    this.#stop.abort();
    this.#starts.clear();
    for (const node of this.#nodes) node.signal("SIGTERM");
  }

  async #keep(first: KeptNode): Promise<number> {
    for (let node = first;;) {
      const event = await node.next(this.#isUnwritten ? WRITE_RETRY_MS : Infinity);
      if (this.#isUnwritten) await this.#record(this.#state);
      if (event?.kind === "prepare") {
        node = await this.#update(node, event.trial);
      } else if (event?.kind === "exited") {
        if (this.#stop.signal.aborted) return event.code > 128 ? 0 : event.code;
        if (node.isStopping || !await this.#mayRestart(event.reason)) return event.code;
        node = await this.#start();
      }
    }
  }

  async #start(): Promise<KeptNode> {
    if (this.#starts.isCrashLoop) await this.#retreat(CRASH_LOOP);
    this.#countStart();
    // A power loss may have come between the state and the link.
    await this.#options.versions.link(this.#state, this.#folderOf()).catch((thrown) =>
      this.#options.say(`Commands may run another version than the node: ${reasonOf(thrown)}`)
    );
    const node = await this.#loadCurrent();
    node.send({ kind: "start", state: this.#state, isSuccessor: false });
    return node;
  }

  #countStart(): void {
    if (this.#state.previous && !this.#stop.signal.aborted) this.#starts.add();
    else this.#starts.clear();
  }

  /** A crash loop ends by going back. Without a way back, further restarts are the service manager's job. */
  async #mayRestart(reason: string): Promise<boolean> {
    if (!this.#starts.hasCrashed) return false;
    const { refusal } = await wayBack(this.#options.versions, this.#state);
    const advice = refusal &&
      `, and cannot go back: ${refusal}. If it keeps crashing, install a newer release`;
    this.#options.say(`${this.#state.current?.version} ${reason}${advice ?? ""}`);
    return refusal === undefined || !this.#starts.isCrashLoop;
  }

  /** False if there is no way back. */
  async #retreat(reason: string): Promise<boolean> {
    const { versions, say } = this.#options;
    const { folder } = await wayBack(versions, this.#state);
    if (folder === undefined) return false;
    const { last, current } = this.#state = await retreat(versions, this.#state, folder, reason);
    say(`${last!.version} has failed: ${reason}. The node goes back to ${current!.version}`);
    await this.#tidy();
    return true;
  }

  /** Returns the node that runs afterwards, or one that has exited. */
  async #update(old: KeptNode, trial: Trial): Promise<KeptNode> {
    const { versions, say } = this.#options;
    const next = await this.#prepare(trial);
    if (!(next instanceof KeptNode)) {
      await this.#end(trial, next);
      if (next.kind === "failed") await this.#tidy();
      old.send({ kind: "state", state: this.#state });
      return old;
    }
    old.send({ kind: "prepared" });
    if ((await old.next())?.kind !== "switch" || this.#isStopping(old)) {
      await next.kill();
      return old;
    }
    say(`Trying ${trial.version} in place of ${trial.from.version}`);
    await old.leave(LEAVE_MS);
    if (this.#isStopping(old)) {
      await next.kill();
      return old;
    }
    let end: TrialEnd;
    try {
      await versions.saveConfig(trial.from.version);
      await versions.write({ ...this.#state, trial });
      this.#state = { ...this.#state, trial };
      if (trial.isRollback) await versions.restoreConfig(trial.version);
      next.send({ kind: "start", state: this.#state, isSuccessor: true });
      end = await this.#watch(next, trial);
      if (end.kind === "failed" && !versions.hasRoom) {
        end = { kind: "postponed", reason: `the disk is full, and ${end.reason}` };
      }
    } catch (thrown) {
      end = { kind: "postponed", reason: reasonOf(thrown) };
    }
    if (end.kind !== "confirmed") return await this.#goBack(next, trial, end);
    // Before the node migrates its volumes, so that commands can read them. `#tidy` reports a failure.
    await versions.link(this.#state, this.#folderOf()).catch(() => {});
    this.#countStart();
    next.send({ kind: "state", state: this.#state });
    say(`${trial.version} has passed its trial`);
    await this.#tidy();
    return next;
  }

  /** Loads the version while the old one still serves. */
  async #prepare(trial: Trial): Promise<KeptNode | TrialEnd> {
    let node: KeptNode;
    try {
      // On a full disk this fails now, and no client has to wait for it.
      await this.#options.versions.saveConfig(trial.from.version);
      await this.#options.versions.write(this.#state);
    } catch (thrown) {
      return { kind: "postponed", reason: reasonOf(thrown) };
    }
    try {
      node = this.#spawn(trial.version, trial);
    } catch (thrown) {
      return { kind: "failed", reason: `it cannot be started: ${reasonOf(thrown)}` };
    }
    const event = await node.next(trial.timeoutMs);
    if (event?.kind === "loaded" && event.version === trial.version) return node;
    await node.kill();
    if (this.#stop.signal.aborted) return STOPPED;
    const reason = event?.kind === "exited"
      ? `it ${event.reason}`
      : event?.kind === "loaded"
      ? `its program is version ${event.version}`
      : `it did not load within ${trial.timeoutMs / 1000} s`;
    // Loading fills Deno's caches, so a full disk can be the cause.
    if (this.#options.versions.hasRoom) return { kind: "failed", reason };
    return { kind: "postponed", reason: `the disk is full, and ${reason}` };
  }

  /** Waits for the health gate's verdict, and makes a good one durable. */
  async #watch(node: KeptNode, trial: Trial): Promise<TrialEnd> {
    const silentMs = Math.max(SILENT_MS_MIN, trial.timeoutMs * SILENT_PART);
    // The gate has the same time, and says better what is missing.
    const until = performance.now() + trial.timeoutMs + silentMs;
    while (performance.now() < until) {
      const event = await node.next(silentMs);
      if (event === undefined) {
        await node.kill();
        return { kind: "failed", reason: `it hung for ${silentMs / 1000} s` };
      }
      if (event.kind === "exited") {
        return this.#isStopping(node) ? STOPPED : { kind: "failed", reason: `it ${event.reason}` };
      }
      if (this.#isStopping(node)) continue;
      if (event.kind === "unhealthy") return { kind: "failed", reason: event.reason };
      if (event.kind === "healthy") {
        const confirmed = afterTrial(this.#state, trial, { kind: "confirmed" }, new Date().toISOString());
        await this.#options.versions.write(confirmed);
        this.#state = confirmed;
        return { kind: "confirmed" };
      }
    }
    return { kind: "failed", reason: `it was not healthy within ${trial.timeoutMs / 1000} s` };
  }

  async #goBack(tried: KeptNode, trial: Trial, end: TrialEnd): Promise<KeptNode> {
    // Loading first shortens the clients' wait, if the tried version still serves them.
    const old = this.#isStopping(tried) ? undefined : await this.#loadCurrent();
    await (this.#state.trial ? tried.leave(FAILED_LEAVE_MS) : tried.kill());
    if (this.#state.trial) await this.#restoreConfig(trial);
    await this.#end(trial, end);
    if (old === undefined || this.#isStopping(tried)) {
      await old?.kill();
      return tried;
    }
    this.#countStart();
    old.send({ kind: "start", state: this.#state, isSuccessor: true });
    if (end.kind === "failed") await this.#tidy();
    return old;
  }

  async #end(trial: Trial, end: TrialEnd): Promise<void> {
    await this.#record(afterTrial(this.#state, trial, end, new Date().toISOString()));
    const { kind, reason } = this.#state.last!;
    const verdict = kind === "failed" ? "has failed" : "is postponed";
    this.#options.say(`${trial.version} ${verdict}: ${reason}. The node stays on ${trial.from.version}`);
  }

  /** Reads the state, and ends a trial that a power loss has left. */
  async #recover(): Promise<void> {
    const { versions, installed, say } = this.#options;
    try {
      this.#state = await versions.read();
    } catch (thrown) {
      const version = await versions.linked();
      say(`${versions.path}/state.json is damaged (${reasonOf(thrown).split("\n")[0]}): it is made anew`);
      // Without a previous version, the storage format decides nothing.
      await this.#record(version === undefined ? {} : { current: { version, storageFormat: 0 } });
    }
    const { trial, current, last } = this.#state;
    if (trial) {
      await this.#restoreConfig(trial);
      await this.#end(trial, {
        kind: "interrupted",
        reason: "the machine or the keeper went down during the trial",
      });
    }
    if (current === undefined || current.version === installed.version) return;
    const hasFailed = last?.isRetreat && last.version === installed.version &&
      await whyOutgrown(versions.home, this.#folderOf()) === undefined;
    const isInstalledByHand = compareVersions(installed.version, current.version) > 0 && !hasFailed &&
      !isWithin(installed.folder, await Deno.realPath(versions.path));
    if (!isInstalledByHand) {
      if (exists(joinPath(this.#folderOf(), "cli/main.ts")) || await this.#retreat("its folder is missing")) {
        return;
      }
      say(`${versions.folderOf(current.version)} is missing: running ${installed.version}`);
    }
    await this.#record({});
    await this.#tidy();
  }

  async #restoreConfig({ from }: Trial): Promise<void> {
    // The old version may be unable to read the text of the trial.
    for (let isFirst = true; !this.#stop.signal.aborted || isFirst; isFirst = false) {
      try {
        return await this.#options.versions.restoreConfig(from.version);
      } catch (thrown) {
        if (isFirst) {
          this.#options.say(`Waiting to restore lux9.yaml of ${from.version}: ${reasonOf(thrown)}`);
        }
        await pause(WRITE_RETRY_MS, this.#stop.signal);
      }
    }
    throw new NineError("EINTR", `lux9.yaml of ${from.version} is restored at the next start`);
  }

  /** A full disk must not keep the old version from running, so a failed write is tried again later. */
  async #record(state: VersionsState): Promise<void> {
    this.#state = state;
    this.#isUnwritten = await this.#options.versions.write(state).then(() => false, () => true);
  }

  async #tidy(): Promise<void> {
    const { versions, say } = this.#options;
    const error = await versions.tidy(this.#state, this.#folderOf());
    if (error !== undefined) say(`Old versions stay in ${versions.path}: ${error}`);
  }

  async #loadCurrent(): Promise<KeptNode> {
    const node = this.#spawn(this.#state.current?.version ?? this.#options.installed.version);
    await node.next();
    return node;
  }

  /** A keeper that was started by the link `current` finds the installed program by the state. */
  #folderOf(version = this.#state.current?.version): string {
    const { versions, installed } = this.#options;
    if (version === undefined || version === installed.version) return installed.folder;
    const known = [this.#state.current, this.#state.previous].find((one) => one?.version === version);
    return !versions.has(version) && known?.folder || versions.folderOf(version);
  }

  #spawn(version: string, trial?: Trial): KeptNode {
    const { versions, args, env } = this.#options;
    const folder = this.#folderOf(version);
    const launch = (this.#options.launchCommand ?? launchCommand)(folder);
    const node = spawnNode({
      launch: {
        ...launch,
        args: [...launch.args, ...args],
        env: { ...launch.env, ...env(trial), [COUNTS_STARTS_VARIABLE]: "1" },
      },
      // No longer than the path of the node's own socket.
      socket: joinPath(versions.home, "run", "up"),
      keepsLastWords: trial !== undefined,
    });
    this.#nodes.add(node);
    node.exited.then(() => this.#nodes.delete(node));
    if (this.#stop.signal.aborted) node.signal("SIGTERM");
    return node;
  }

  #isStopping(node: KeptNode): boolean {
    return node.isStopping || this.#stop.signal.aborted;
  }
}
