import { orAborted } from "../../lib/async/or_aborted.ts";
import { pause, within } from "../../lib/async/pause.ts";
import { backOffMs, NineError, PROGRAM_ROOT, reasonOf } from "../../os/mod.ts";
import {
  nextOrder,
  nextStep,
  parseCommand,
  progressOf,
  statusLines,
  type Step,
  type UpdateStatus,
  type View,
} from "./roll/mod.ts";
import { type KeeperLink, type Trial, VersionsFolder } from "../../node/releases/versions/mod.ts";
import { FORMAT, HELD_FORMAT_VARIABLE } from "../../state/store/mod.ts";
import { children } from "../../lib/supervisor/mod.ts";
import { catchUpWithVaults, hasConvertibleVault, vaultWarnings } from "./rollback_vaults.ts";
import { conditionsOf } from "./conditions.ts";
import { healthGate } from "./health_gate.ts";
import type { UpdateHost } from "./host.ts";
import { ownerSteps } from "./owner_steps.ts";
import { answers, presentPeers, votersOf } from "./reached.ts";
import { ReleaseCache } from "./release_cache.ts";
import { ORDER_FILE, reportFile, RollFiles, TURN_FILE } from "./roll_files.ts";
import { UPDATE_DEFAULTS } from "./settings.ts";

/** Voters coming back and time passing change no file, so a waiting node looks again this often. */
const LOOK_MS = 2000;
const IDLE_MS = 60_000;
const POSTPONED_MS = 300_000;
const RETRY = { firstMs: 2000, lastMs: 60_000 };
/** The time that a turn may take beside loading and the health gate: stopping, going back, and reporting. */
const TURN_SLACK_MS = 300_000;

/** Carries out the steps that `nextStep` decides, and an admin's commands. */
export class Updater {
  readonly #host: UpdateHost;
  readonly #releases: ReleaseCache;
  readonly #stop = new AbortController();
  #keeper: KeeperLink | undefined;
  #running: Promise<void> | undefined;
  #woken = Promise.withResolvers<void>();
  #fetched: string | undefined;
  #noWayBack: string | undefined;
  #hasConvertibleVault = false;
  #waiting: string | undefined;
  /** The last step that failed. None is tried again before `untilMs`. */
  #setback: { readonly reason: string; readonly untilMs: number } | undefined;
  #setbacks = 0;
  /** Why `/agreed` cannot be used. */
  #agreedError: string | undefined;
  #seen = { holder: "", sinceMs: 0, order: "" };

  constructor(host: UpdateHost) {
    this.#host = host;
    this.#releases = new ReleaseCache(host, new VersionsFolder(host.home));
  }

  /** Call it at the start, and when the settings have changed. */
  stir(): void {
    this.#releases.expire();
    this.#woken.resolve();
    if (this.#host.isKept || this.#host.settings()) this.#running ??= this.#run();
  }

  async stop(): Promise<void> {
    this.#stop.abort(new NineError("EINTR", "The node is stopping"));
    this.#woken.resolve();
    await within(1000, this.#running ?? Promise.resolve());
    // The next command may be the `update rollback` of an older installation.
    if (this.#keeper) {
      await within(1000, this.#releases.refusalToGoBack(this.#keeper.state).catch(this.#host.onError));
    }
  }

  /** Why this node's updates are delayed. */
  get lastError(): string | undefined {
    return this.#host.settings() && (this.#ownError() ?? this.#agreedError);
  }

  status(): UpdateStatus {
    const { agreed, version } = this.#host;
    const files = new RollFiles(agreed);
    const { trial, last, previous } = this.#keeper?.state ?? {};
    const present = [files.name, ...presentPeers(agreed)];
    const { holder } = files.turn;
    const { voters } = votersOf(agreed);
    const names = voters.map(({ name }) => name).filter((name) => files.reports.has(name));
    const pauses = voters.length < 3 && names.length > 0 && files.members.size > 1;
    return {
      node: files.name,
      version,
      channel: this.#host.settings()?.channel,
      previous: previous?.version,
      trial: trial && { from: trial.from.version, waiting: this.#waiting ?? "it starts" },
      last: last && { version: last.version, kind: last.kind, reason: last.reason, time: last.time },
      waiting: trial ? undefined : this.#waiting,
      trouble: this.lastError,
      isPaused: files.order.isPaused,
      roll: progressOf(files, (version) => this.#releases.withdrawal(version)),
      skipped: files.order.skipped,
      nodes: [...files.reports].sort(([a], [b]) => a < b ? -1 : 1).map((
        [name, { lastTrial: _, hasConvertibleVault: _hasVault, ...report }],
      ) => (
        {
          name,
          ...report,
          isAway: !present.includes(name),
          trying: holder?.node === name ? holder.version : undefined,
        }
      )),
      warning: [
        ...ownerSteps(this.#host),
        ...vaultWarnings(files),
        ...pauses
          ? [
            `With fewer than three voters, locks and /agreed pause while ${names.join(" or ")} restarts: ` +
            "lux9 mesh voters add NODE",
          ]
          : [],
      ].join(". ") || undefined,
    };
  }

  get statusText(): string {
    return `${statusLines(this.status()).join("\n")}\n`;
  }

  /** For `/status`: what the owner should know. */
  get summary(): string {
    return [this.#news ?? [], ownerSteps(this.#host)].flat().join(". ");
  }

  get #news(): string | undefined {
    const { trial, last } = this.#keeper?.state ?? {};
    if (trial) return `${trial.version} is on trial`;
    const { lastError } = this;
    if (lastError !== undefined) return `delayed (${lastError})`;
    const { version } = this.#host;
    const withdrawal = this.#releases.withdrawal(version);
    if (withdrawal !== undefined) return `${version} runs here, and was withdrawn (${withdrawal})`;
    return last?.kind === "failed" ? `${last.version} has failed here` : undefined;
  }

  /** Takes the words of a line of `/ctl`. Resolves when the new order is final. After `check` the order is only checked. */
  async command(words: readonly string[], signal: AbortSignal): Promise<void> {
    const isCheck = words[0] === "check";
    const command = parseCommand(isCheck ? words.slice(1) : words);
    const { agreed } = this.#host;
    for (let isDone = false; !isDone;) {
      await agreed.decide({ kind: "mark" }, signal);
      const files = new RollFiles(agreed);
      if (files.role !== "admin") {
        throw new NineError("EACCES", `That needs the role admin, and ${files.name} is a ${files.role}`);
      }
      const order = nextOrder(command, {
        ...files,
        ...votersOf(agreed),
        releases: command.kind === "roll" ? await this.#releases.use(signal, () => this.#releases.all) : [],
        present: new Set([files.name, ...presentPeers(agreed)]),
        newId: randomName(),
      });
      isDone = isCheck || await files.replace(ORDER_FILE, order, signal);
    }
  }

  async #run(): Promise<void> {
    const { agreed, isKept } = this.#host;
    const { signal } = this.#stop;
    const unsubscribe = agreed.progressed.subscribe(() => this.#woken.resolve());
    for (let isCurrent = false; !signal.aborted;) {
      this.#woken = Promise.withResolvers();
      try {
        if (isKept && !this.#keeper) this.#noteStart(this.#keeper = (await this.#host.keeper())!);
        if (this.#keeper?.state.trial) await this.#standTrial(this.#keeper, this.#keeper.state.trial);
        if (this.#keeper?.state.trial) break;
        // A node that was away must not act on an old order. Its own role may be new, too.
        if (!isCurrent && this.#host.settings()) await agreed.decide({ kind: "mark" }, signal);
        isCurrent = this.#host.settings() !== undefined;
        const waitMs = await this.#takeStep(signal);
        this.#agreedError = undefined;
        if (waitMs > 0) await within(waitMs, this.#woken.promise);
      } catch (thrown) {
        if (signal.aborted) break;
        if (this.#agreedError !== reasonOf(thrown)) this.#host.onError(thrown);
        this.#agreedError = reasonOf(thrown);
        isCurrent = false;
        await pause(LOOK_MS, signal);
      }
    }
    unsubscribe();
  }

  /** This process may be the one that came back after a trial. */
  #noteStart({ state: { last, trial }, isSuccessor }: KeeperLink): void {
    if (trial || !last || last.kind === "confirmed") return;
    const reason = `${last.version} ${
      last.kind === "failed" ? "has failed" : "is postponed"
    }: ${last.reason}`;
    this.#host.onError(new NineError("EIO", reason));
    // Each attempt restarts the node twice.
    if (last.kind === "postponed" && isSuccessor) {
      this.#setback = { reason, untilMs: performance.now() + POSTPONED_MS };
    }
  }

  /** Returns how long nothing more is to be done. */
  async #takeStep(signal: AbortSignal): Promise<number> {
    await this.#lookForReleases(signal);
    if (this.#setback && performance.now() >= this.#setback.untilMs) this.#setback = undefined;
    const files = new RollFiles(this.#host.agreed);
    const step = nextStep(this.#view(files));
    this.#waiting = step.kind === "wait" ? step.reason : undefined;
    switch (step.kind) {
      case "report":
        await files.replace(reportFile(files.name), step.report, signal);
        return 0;
      case "turn":
        await files.replace(TURN_FILE, step.turn, signal);
        return 0;
      case "fetch":
        await this.#attempt(async () => {
          this.#waiting = `it unpacks ${step.release.version}`;
          await this.#releases.install(step.release, signal);
          this.#fetched = step.release.version;
        });
        return 0;
      case "try":
        await this.#attempt(() => this.#try(step, signal));
        // The keeper removes a release that has failed.
        this.#fetched = undefined;
        return 0;
      case "wait":
        if (step.reason || files.turn.holder || this.lastError) return LOOK_MS;
        return this.#host.settings() ? Math.max(1, this.#releases.dueMs - performance.now()) : IDLE_MS;
    }
  }

  async #lookForReleases(signal: AbortSignal): Promise<void> {
    if (!this.#host.settings()) return;
    const { id, goal } = new RollFiles(this.#host.agreed).order;
    if (this.#seen.order !== id) this.#releases.expire();
    this.#seen.order = id;
    if (performance.now() < this.#releases.dueMs) return;
    const before = this.#releases.lastError;
    await this.#releases.refresh(goal?.kind === "roll" ? goal.version : undefined, signal);
    this.#noWayBack = await this.#releases.refusalToGoBack(this.#keeper?.state ?? {});
    this.#hasConvertibleVault = await hasConvertibleVault(this.#releases.versions, this.#keeper?.state ?? {});
    const { lastError } = this.#releases;
    if (lastError !== undefined && lastError !== before) this.#host.onError(new NineError("EIO", lastError));
  }

  async #attempt(act: () => Promise<void>): Promise<void> {
    try {
      await act();
    } catch (thrown) {
      this.#stop.signal.throwIfAborted();
      this.#host.onError(thrown);
      this.#setback = {
        reason: reasonOf(thrown),
        untilMs: performance.now() + backOffMs(RETRY, ++this.#setbacks),
      };
    }
  }

  /** Returns only if this version goes on running. */
  async #try(
    { id, version, isRollback }: Extract<Step, { kind: "try" }>,
    signal: AbortSignal,
  ): Promise<void> {
    const { agreed } = this.#host;
    const keeper = this.#keeper ??= await this.#host.keeper();
    if (keeper === undefined) {
      throw new NineError("EOPNOTSUPP", "Only a node that lux9 up has started can update");
    }
    if (isRollback) {
      await orAborted(catchUpWithVaults(this.#host), signal);
      this.#noWayBack = await this.#releases.refusalToGoBack(keeper.state);
      if (this.#noWayBack !== undefined) return;
    }
    const storageFormat = isRollback
      ? keeper.state.previous!.storageFormat
      : this.#releases.all.find((one) => one.version === version)!.storageFormat;
    if (storageFormat < FORMAT) {
      throw new NineError(
        "EINVAL",
        `${version} reads storage formats up to ${storageFormat}, and this node has ${FORMAT}`,
      );
    }
    const trial: Trial = {
      id,
      version,
      storageFormat,
      isRollback,
      timeoutMs: this.#trialMs,
      from: { version: this.#host.version, storageFormat: FORMAT, folder: PROGRAM_ROOT },
      hadPeers: presentPeers(agreed).length > 0,
    };
    this.#waiting = `it loads ${version}`;
    if (!await orAborted(keeper.prepare(trial), signal)) {
      const { kind, reason } = keeper.state.last!;
      const error = new NineError("EIO", `${version} did not load: ${reason}`);
      if (kind === "postponed") throw error;
      return this.#host.onError(error);
    }
    let isStillWanted = false;
    try {
      // Loading took time: a voter may have gone, and the release may have been withdrawn.
      if (!isRollback) await this.#releases.use(signal, () => {});
      await agreed.decide({ kind: "mark" }, signal);
      const own = new RollFiles(agreed).name;
      const voters = await Promise.all(
        votersOf(agreed).voters.map(async ({ name, isReached }) => (
          { name, isReached: isReached && (name === own || await answers(agreed, name)) }
        )),
      );
      const step = nextStep({ ...this.#view(new RollFiles(agreed)), voters });
      isStillWanted = step.kind === "try" && step.version === version;
    } finally {
      keeper.say({ kind: isStillWanted ? "switch" : "cancel" });
    }
    if (!isStillWanted) throw new NineError("EAGAIN", `The mesh has changed while ${version} was loading`);
    await orAborted(new Promise(() => {}), signal);
  }

  /** Returns when the keeper has confirmed this version, or the node has to stop. */
  async #standTrial(keeper: KeeperLink, trial: Trial): Promise<void> {
    const { agreed } = this.#host;
    const aborted = new AbortController();
    const unsubscribe = agreed.progressed.subscribe(() => {
      if (!trial.isRollback && new RollFiles(agreed).order.skipped.includes(trial.version)) aborted.abort();
    });
    const signal = AbortSignal.any([this.#stop.signal, aborted.signal, AbortSignal.timeout(trial.timeoutMs)]);
    let failure = await healthGate({
      conditions: conditionsOf(this.#host, trial, keeper.workedBefore),
      soakMs: Math.min(this.#setting("soakSeconds") * 1000, trial.timeoutMs * 0.9),
      signal,
      onWaiting: (reason) => this.#waiting = reason,
    }).finally(unsubscribe);
    // After the confirmation, a migration may leave no way back.
    if (!trial.isRollback) failure ??= await this.#releases.refusal(trial.version, signal);
    if (this.#stop.signal.aborted) return;
    const reason = aborted.signal.aborted ? "an admin called it off" : failure;
    const answered = new Promise<void>((resolve) => keeper.changed.once(resolve));
    keeper.say(reason === undefined ? { kind: "healthy" } : { kind: "unhealthy", reason });
    await orAborted(answered, this.#stop.signal);
    Deno.env.delete(HELD_FORMAT_VARIABLE);
    if (trial.from.storageFormat === FORMAT) return;
    // A volume's Worker migrates its database when it starts.
    for (const [name, child] of children) if (name.startsWith("state-")) child.send("restart");
  }

  #view(files: RollFiles): View {
    const { agreed, version } = this.#host;
    const settings = this.#host.settings();
    const state = this.#keeper?.state ?? {};
    const noWayBack = this.#noWayBack;
    const holder = files.turn.holder?.id ?? "";
    if (this.#seen.holder !== holder) Object.assign(this.#seen, { holder, sinceMs: performance.now() });
    return {
      ...files,
      ...votersOf(agreed),
      self: {
        name: files.name,
        version,
        arch: Deno.build.arch,
        mayWrite: files.members.has(files.name),
        channel: settings?.channel,
        lagHours: settings?.lagHours,
        previous: noWayBack ? undefined : state.previous?.version,
        noWayBack,
        hasConvertibleVault: this.#hasConvertibleVault,
        last: state.last,
        fetched: this.#fetched,
        trouble: this.#ownError(files.order.goal?.kind === "rollback"),
        withdrawn: this.#releases.withdrawal(version),
        turnMsMax: 3 * this.#trialMs + TURN_SLACK_MS,
      },
      releases: this.#releases.all,
      turnAgeMs: performance.now() - this.#seen.sinceMs,
      nowMs: Date.now(),
      random: randomName(),
    };
  }

  /** A rollback needs no release, so it works with expired metadata too. */
  #ownError(isRollback = false): string | undefined {
    return this.#configurationTrouble() ?? this.#setback?.reason ??
      (isRollback ? undefined : this.#releases.lastError);
  }

  /** A restart would apply a hand edit, and end a trial of the configuration. */
  #configurationTrouble(): string | undefined {
    try {
      const { trial, isEdited, unrestored } = this.#host.configuration.status();
      if (trial) return "a configuration is on trial: lux9 apply --confirm keeps it";
      return isEdited ? "lux9.yaml has edits that are not applied: see lux9 plan" : unrestored;
    } catch (thrown) {
      return reasonOf(thrown);
    }
  }

  get #trialMs(): number {
    return Math.ceil((this.#setting("timeoutSeconds") + this.#setting("soakSeconds")) * 1000);
  }

  #setting(name: keyof typeof UPDATE_DEFAULTS): number {
    return this.#host.settings()?.[name] ?? UPDATE_DEFAULTS[name];
  }
}

function randomName(): string {
  return crypto.randomUUID().slice(-12);
}
