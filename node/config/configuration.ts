import { Errno, errnoOf, ignoreErrnoSync, NineError, reasonOf, replaceFile } from "../../os/mod.ts";
import { type Config, parseConfig, textOf } from "./schema/config.ts";
import { versionsKeptIn } from "./edits/servers.ts";
import { sourcesAt, withoutEndedExports } from "./ended_exports.ts";
import { failuresOf } from "./failures.ts";
import type { Generations } from "./generations.ts";
import { isWithdrawal, narrowedKeys } from "./rights.ts";
import type { Candidate, Change, ConfigurationStatus, Configured, Outcome, Purpose, Step } from "./types.ts";
import { Steps } from "./steps.ts";
import { StoredTexts } from "./stored_texts.ts";

/** The name of a text that `lux9 init` applies. Scripts and `deploy` repeat it, so it is no new decision of the user. */
export const DECLARATION_NAME = "(lux9 init)";

/** The one owner of a home's configuration. It queues requests, turns each into a step, and ends trials. */
export class Configuration {
  readonly generations: Generations;
  readonly #stored: StoredTexts;
  readonly #steps: Steps;
  readonly #target: Configured;
  readonly #started = Promise.withResolvers<void>();
  #queue: Promise<unknown> = this.#started.promise;
  #isStopping = false;
  #isDeclaration = false;
  #deadline: ReturnType<typeof setTimeout> | undefined;

  /** `running` is what `target` was started with; without it, the generation that was in force last. */
  constructor(readonly home: string, target: Configured, running?: Config) {
    this.#target = target;
    this.#stored = new StoredTexts(home, running, () => this.#retryWrites(), target.isStopped);
    this.#steps = new Steps(this.#stored, target, () => clearTimeout(this.#deadline));
    this.generations = this.#stored.generations;
  }

  /** The purpose of the change that is under way. */
  get purpose(): Purpose | undefined {
    return this.#steps.purpose;
  }

  /** Whether the user has asked for the whole configuration that is being applied, its unchanged entries included. */
  get isExplicit(): boolean {
    return this.purpose === "rollback" || this.purpose === "apply" && !this.#isDeclaration;
  }

  /** The text of the configuration in force. */
  get text(): string {
    return this.#stored.text;
  }

  get isRunning(): boolean {
    return !this.#target.isStopped;
  }

  /** Resolves when the changes so far have ended. A service must not await it in its `apply`. */
  get idle(): Promise<unknown> {
    return this.#queue;
  }

  /** Opens the queue, once all services run. A hand edit that the node has started with becomes a generation. */
  start(): Promise<void> {
    const { generations } = this;
    const recover = async () => {
      if (generations.contentsOf(generations.index.trial?.back) !== undefined) {
        await this.#abandonTrial("the node stopped during the trial");
        return;
      }
      const { current } = generations.index;
      await failuresOf([() => this.#followFile(this.#stored.textOf(current))]);
      // While lux9.yaml has an export that has ended, the next start must compare it with the same generation.
      if (this.#hasUnsavedEnd()) return;
      if (this.#stored.textOf(current) === this.#stored.text) return;
      const reason = this.#stored.text === "" ? "no lux9.yaml" : "lux9.yaml as it was found";
      generations.update({ current: generations.add(this.#stored.text, reason, current), trial: undefined });
      // A node starts on a full disk too. The next change saves this generation.
      await generations.save().catch(() => {});
    };
    this.#started.resolve(recover().catch((thrown) => this.#target.report?.(reasonOf(thrown))));
    return this.#started.promise;
  }

  /** Finishes the change that is under way, and refuses all others. A trial goes back at the next start. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#started.resolve();
    await this.#queue;
    await this.#stored.close();
    clearTimeout(this.#deadline);
  }

  parse(contents: string | Uint8Array, name = this.#stored.file): Config {
    return parseConfig(contents, name, this.#target.keys);
  }

  status(): ConfigurationStatus {
    return this.#stored.status();
  }

  /** The changes that `apply` would make. */
  plan(candidate?: Candidate): Promise<Outcome> {
    const plan = async () => {
      this.#isDeclaration = candidate?.name === DECLARATION_NAME;
      const config = this.#completed(candidate);
      const warnings = candidate && this.#stored.wouldLoseEdits(this.#stored.written(), textOf(config))
        ? ["lux9.yaml has edits that were never applied: they would be replaced, and kept as a generation"]
        : [];
      const changes = await this.#target.verify(config);
      warnings.push(...changes.flatMap((change) => change.warnings ?? []));
      return { generation: this.generations.index.current, changes, warnings };
    };
    // Without a node it needs no `start`, which may write.
    return this.#target.isStopped ? plan() : this.#enqueue(plan, "apply");
  }

  /**
   * Applies a text, or else `lux9.yaml`. With `trialMs` it goes back after that time, unless `confirm` is called.
   * Here and in `rollback`, `check` throws if the caller may not make that change.
   */
  apply(candidate?: Candidate, trialMs?: number, check?: (next: Config) => void): Promise<Outcome> {
    return this.#enqueue(async () => {
      const { current, trial } = this.generations.index;
      if (trial !== undefined && trialMs === undefined) {
        throw new NineError(
          "EBUSY",
          `Generation ${current} is on trial: lux9 apply --confirm keeps it, lux9 rollback goes back, and --try tries another one`,
        );
      }
      this.#isDeclaration = candidate?.name === DECLARATION_NAME;
      const config = this.#completed(candidate);
      check?.(config);
      if (candidate && textOf(this.parse(candidate.contents)).trim() === "") {
        throw new NineError(
          "EINVAL",
          `${candidate.name} is empty: to remove all settings, apply the text {}`,
        );
      }
      const reason = ["apply", trialMs && `--try ${trialMs / 1000}s`, candidate?.name].filter(Boolean).join(
        " ",
      );
      if (trialMs === undefined) {
        const file = candidate || textOf(config) !== this.#stored.written() ? textOf(config) : undefined;
        return await this.#steps.verified({ config, reason, file, keepsEdits: !candidate });
      }
      const until = () => new Date(Date.now() + trialMs).toISOString();
      // Writing the file even if it is unchanged proves that going back can write it. A second trial has the first one's way back.
      const back = trial?.back ?? current!;
      const outcome = await this.#steps.verified({
        config,
        reason,
        file: textOf(config),
        trial: { back, until: until() },
      });
      this.generations.update({ trial: { back, until: until() } });
      this.#goBackIn(trialMs);
      return outcome;
    }, "apply");
  }

  /** Keeps the generation that is on trial. */
  confirm(): Promise<Outcome> {
    return this.#enqueue(async () => {
      const { generations } = this;
      const { current, trial } = generations.index;
      if (trial === undefined) {
        const made = generations.find(current)?.reason;
        throw new NineError("ENOENT", `Nothing is on trial: generation ${current} is in force (${made})`);
      }
      generations.update({ trial: undefined });
      await generations.save().catch((thrown) => {
        generations.update({ trial });
        throw thrown;
      });
      clearTimeout(this.#deadline);
      return { generation: current, changes: [], warnings: [] };
    });
  }

  /** Applies an earlier generation: by default the one before this one, or before the trial. */
  rollback(number?: number, check?: (next: Config) => void): Promise<Outcome> {
    return this.#enqueue(async () => {
      const { generations } = this;
      const { current, trial } = generations.index;
      // A stopped node cannot start with an invalid file: the step back from that is the generation that ran last.
      const isBehindFile = this.#target.isStopped && this.#stored.written() !== this.#stored.text;
      const returnsTo = number ?? trial?.back ?? (isBehindFile ? current : generations.find(current)?.parent);
      if (returnsTo === undefined) throw new NineError("ENOENT", "There is no earlier generation");
      const earlier = this.parse(generations.required(returnsTo), generations.fileOf(returnsTo));
      const config = returnsTo === trial?.back ? earlier : this.#withoutExportsOfNothing(earlier);
      check?.(config);
      const step = { config, reason: `rollback to ${returnsTo}`, file: textOf(config), returnsTo };
      return await this.#steps.verified(step).catch(async (thrown) => {
        if (returnsTo !== trial?.back) throw thrown;
        // The deadline would go back in spite of this failure, so there is no reason to wait for it.
        const warnings = await this.#abandonTrial("rollback");
        return { generation: generations.index.current, changes: [endOfTrial(returnsTo)], warnings };
      });
    }, "rollback");
  }

  /**
   * A command's change: `edit` maps a text of `lux9.yaml` to the next one, or to undefined to leave it. It is made to the
   * configuration in force, and separately to a file with hand edits, which stay unapplied. It outlasts a trial that goes
   * back. Resolves to undefined if there was nothing to change. A service must not await this in its `apply`.
   * Entries that were unmounted through `/ctl` stay so, unless `remounts` is set.
   */
  edit(
    reason: string,
    edit: (text: string) => string | undefined,
    { remounts = false } = {},
  ): Promise<Outcome | undefined> {
    return this.#enqueue(async () => {
      const { generations } = this;
      const edited = (text: string) => {
        const before = this.parse(text);
        const next = edit(text) ?? text;
        return next === text || !before.export
          ? next
          : withoutEndedExports(before, this.parse(next), this.home);
      };
      const config = this.parse(edited(this.#stored.text));
      if (isWithdrawal(this.parse(this.#stored.text), config)) {
        return await this.#withdrawByEdit(config, reason, edited);
      }
      const changes = textOf(config) === this.#stored.text && !remounts
        ? []
        : await this.#target.verify(config, !remounts);
      const written = this.#stored.written();
      let file = written;
      try {
        file = textOf(this.parse(edited(written)));
      } catch (thrown) {
        // A mistake in a hand edit must not fail a command that changes nothing in the configuration.
        if (textOf(config) !== this.#stored.text) throw thrown;
      }
      const trial = this.#trialAfter(reason, edited);
      const isSame = textOf(config) === this.#stored.text && file === written &&
        trial === generations.index.trial;
      if (isSame && changes.length === 0) return undefined;
      const warnings = await this.#steps.commit({
        config,
        reason,
        file,
        keepsEdits: true,
        isEdit: !remounts,
        trial,
      });
      return { generation: generations.index.current, changes, warnings };
    });
  }

  /** The trial, with a way back that has a command's edit too. */
  #trialAfter(reason: string, edited: (text: string) => string): Step["trial"] {
    const { trial } = this.generations.index;
    const back = this.#stored.textOf(trial?.back);
    if (!trial || back === undefined || edited(back) === back) return trial;
    const text = textOf(this.parse(edited(back)));
    return { ...trial, back: this.generations.add(text, `${reason}, without the trial`, trial.back) };
  }

  async #withdrawByEdit(config: Config, reason: string, edited: (text: string) => string): Promise<Outcome> {
    const edit = (text: string) => {
      try {
        return textOf(this.parse(edited(text)));
      } catch (thrown) {
        // A hand edit or the way back of a trial may lack the right already.
        if (errnoOf(thrown) === Errno.ENOENT) return text;
        throw thrown;
      }
    };
    // No trouble of another service may leave a node its right.
    if (isWithdrawal(this.parse(this.#stored.text), config, ["export", "allow"])) {
      this.#steps.purpose = "force";
    }
    const changes = this.#steps.purpose === "force" ? [] : await this.#target.verify(config, true);
    const step = { config, reason, isEdit: true, trial: this.#trialAfter(reason, edit) };
    const warnings = await this.#steps.withdraw(step, edit);
    return { generation: this.generations.index.current, changes, warnings };
  }

  /** At a start: takes up the changes of `lux9.yaml` since the last generation. */
  async #followFile(last: string | undefined): Promise<void> {
    if (last === undefined) return;
    const written = this.#stored.written();
    if (last !== this.#stored.text && !this.#stored.withdrawals.isOfAVersion(written)) {
      this.#stored.withdrawals.keys = narrowedKeys(this.parse(last), this.parse(this.#stored.text));
      await this.#stored.saveWithdrawals();
    }
    // `startingConfig` has added the versions of servers, and removed the exports that have ended.
    if (written !== this.#stored.text && textOf(this.#completed(undefined, last)) === this.#stored.text) {
      await replaceFile(this.#stored.file, this.#stored.text);
    }
  }

  #hasUnsavedEnd(): boolean {
    const exportsIn = (text: string) => JSON.stringify(this.parse(text).export);
    const written = this.#stored.written();
    return written !== this.#stored.text &&
      ignoreErrnoSync(["EINVAL"], () => exportsIn(written) !== exportsIn(this.#stored.text)) === true;
  }

  /**
   * An earlier generation, without the exports whose mount the rollback removes. Where it has another folder at the path, its
   * export is for that folder, and comes back with it.
   */
  #withoutExportsOfNothing(earlier: Config): Config {
    const running = ignoreErrnoSync(["EINVAL"], () => this.parse(this.#stored.text));
    if (!running?.export) return earlier;
    const orphans = running.export.filter(({ path }) => sourcesAt(earlier, path, this.home).size === 0);
    const text = withoutEndedExports({ ...running, export: orphans }, earlier, this.home);
    return text === textOf(earlier) ? earlier : this.parse(text);
  }

  /** A candidate, or else `lux9.yaml`, with the versions of the servers that run, and without the exports that it ends. */
  #completed(candidate?: Candidate, running = this.#stored.text): Config {
    const given = this.parse(candidate?.contents ?? this.#stored.written(), candidate?.name);
    if (!given.servers && !given.export) return given;
    const before = this.parse(running);
    const versioned = this.parse(versionsKeptIn(given, before), candidate?.name);
    return this.parse(withoutEndedExports(before, versioned, this.home), candidate?.name);
  }

  /** Every job of the queue first tries the writes that have failed. */
  #retryWrites(): void {
    this.#enqueue(() => Promise.resolve()).catch(() => {});
  }

  #enqueue<T>(job: () => Promise<T>, purpose: Purpose = "edit"): Promise<T> {
    const done = this.#queue.then(async () => {
      if (this.#isStopping) throw new NineError("EBADF", "The node is stopping: nothing was changed");
      for (const message of await this.#stored.restoreAfterTrial()) this.#target.report?.(message);
      await this.#stored.saveWithdrawals();
      this.#steps.purpose = purpose;
      return await job().finally(() => this.#steps.purpose = undefined);
    });
    // The caller gets the error, and the next job runs regardless.
    this.#queue = done.catch(() => {});
    return done;
  }

  #goBackIn(ms: number): void {
    clearTimeout(this.#deadline);
    const deadline = this.#deadline = setTimeout(() =>
      this.#enqueue(async () => {
        // A confirmation or another trial may have been ahead in the queue.
        if (this.#deadline === deadline && this.generations.index.trial) {
          await this.#abandonTrial("not confirmed in time");
        }
      }).catch((thrown) => this.#isStopping || this.#target.report?.(reasonOf(thrown))), ms);
  }

  /** Goes back as far as it can, unverified: nobody may be there to answer a refusal. Returns warnings. */
  async #abandonTrial(why: string): Promise<string[]> {
    const { generations } = this;
    const { trial, current } = generations.index;
    const { back } = trial!;
    const config = this.parse(generations.required(back));
    clearTimeout(this.#deadline);
    // After a restart the services already run with `back`.
    const tried = this.#stored.text = this.#stored.textOf(current) ?? this.#stored.text;
    const errors = await failuresOf([() => this.#steps.force(config)]);
    this.#stored.record({ config, reason: `back to ${back}: ${why}`, returnsTo: back });
    generations.update({ trial: undefined });
    generations.endedTrial = trial;
    this.#stored.unrestored = { text: tried, reason: "" };
    errors.push(...await this.#stored.restoreAfterTrial());
    if (this.#stored.unrestored) errors.push(this.#stored.unrestored.reason);
    this.#target.report?.(
      [`The configuration went back to generation ${back}: ${why}`, ...errors].join(". "),
    );
    return errors;
  }
}

/** Stands for the changes of a way back that was not verified. */
export function endOfTrial(back: number): Change {
  return { key: "trial", action: "remove", text: `go back to generation ${back}` };
}
