import { Errno, errnoOf, NineError, reasonOf, replaceFile } from "../../os/mod.ts";
import { yamlText } from "../../lib/yaml/mod.ts";
import { type Config, parseConfig, textOf } from "./schema/config.ts";
import { configFileOf, readConfigFile, readConfigText } from "./schema/config_file.ts";
import { versionsKeptIn } from "./edits/servers.ts";
import { failuresOf, undone } from "./failures.ts";
import { Generations } from "./generations.ts";
import { isWithdrawal, narrowedKeys } from "./rights.ts";
import type { Candidate, Change, ConfigurationStatus, Configured, Outcome, Purpose } from "./types.ts";
import { Withdrawals } from "./withdrawals.ts";

const HAND_EDIT = "hand edit, never applied";
const RESTORE_RETRY_MS = 10_000;

/** One step from the configuration in force to the next. */
interface Step {
  readonly config: Config;
  readonly reason: string;
  /** The next contents of `lux9.yaml`, which otherwise stays as it is. */
  readonly file?: string;
  /** `file` contains the hand edits that `lux9.yaml` has. Otherwise they are saved as a generation. */
  readonly keepsEdits?: boolean;
  /** As in `Configured`. */
  readonly isEdit?: boolean;
  /** The earlier generation that this returns to. */
  readonly returnsTo?: number;
  /** The generation to go back to, if this is on trial. */
  readonly trial?: ConfigurationStatus["trial"];
}

/**
 * The one owner of a home's configuration. Every change goes through its queue: parse, let every service verify, write
 * durably, apply. Replacing `lux9.yaml` is the atomic step, so a crash leaves the old or the new generation. Only a change
 * that withdraws rights is applied first, since it must hold also if it cannot be written.
 */
export class Configuration {
  readonly generations: Generations;
  /** Of the change that is under way. */
  purpose: Purpose | undefined;
  readonly #withdrawals: Withdrawals;
  readonly #file: string;
  readonly #target: Configured;
  #text: string;
  readonly #started = Promise.withResolvers<void>();
  #queue: Promise<unknown> = this.#started.promise;
  #isStopping = false;
  #deadline: ReturnType<typeof setTimeout> | undefined;
  /** While `lux9.yaml` could not be restored after a trial: its text, which a generation has, and the reason. */
  #unrestored: { text: string; reason: string; errno?: number } | undefined;

  /** `running` is what `target` was started with; without it, the generation that was in force last. */
  constructor(readonly home: string, target: Configured, running?: Config) {
    this.generations = new Generations(home);
    this.#file = configFileOf(home);
    this.#target = target;
    this.#withdrawals = new Withdrawals(home, () => this.#retryWrites());
    this.#text = running ? textOf(running) : this.#textOf(this.generations.index.current) ?? "";
  }

  /** The text of the configuration in force. */
  get text(): string {
    return this.#text;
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
        return void await this.#abandonTrial("the node stopped during the trial");
      }
      const { current } = generations.index;
      await failuresOf([() => this.#followFile(this.#textOf(current))]);
      if (this.#textOf(current) === this.#text) return;
      const reason = this.#text === "" ? "no lux9.yaml" : "lux9.yaml as it was found";
      generations.update({ current: generations.add(this.#text, reason, current), trial: undefined });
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
    await this.#saveWithdrawals();
    this.#withdrawals.stop();
    clearTimeout(this.#deadline);
  }

  parse(contents: string | Uint8Array, name = this.#file): Config {
    return parseConfig(contents, name, this.#target.keys);
  }

  status(): ConfigurationStatus {
    const { current, trial } = this.generations.index;
    const unrestored = this.#unrestored?.reason;
    const isEdited = this.#written() !== this.#text;
    const unsaved = this.#withdrawals.trouble?.message;
    return {
      generation: current,
      isEdited,
      ...trial && { trial },
      ...unsaved && { unsaved },
      ...unrestored && { unrestored },
    };
  }

  /** What `apply` would do. */
  plan(candidate?: Candidate): Promise<Outcome> {
    const plan = async () => {
      const config = this.#completed(candidate);
      const warnings = candidate && this.#wouldLoseEdits(this.#written(), textOf(config))
        ? ["lux9.yaml has edits that were never applied: they would be replaced, and kept as a generation"]
        : [];
      return {
        generation: this.generations.index.current,
        changes: await this.#target.verify(config),
        warnings,
      };
    };
    // Without a node it needs no `start`, which may write.
    return this.#target.isStopped ? plan() : this.#enqueue(plan, "apply");
  }

  /** Applies a text, or else `lux9.yaml`. With `trialMs` it goes back after that time, unless `confirm` is called. */
  apply(candidate?: Candidate, trialMs?: number): Promise<Outcome> {
    return this.#enqueue(async () => {
      const { current, trial } = this.generations.index;
      if (trial !== undefined && trialMs === undefined) {
        throw new NineError(
          "EBUSY",
          `Generation ${current} is on trial: lux9 apply --confirm keeps it, lux9 rollback goes back, and --try tries another one`,
        );
      }
      const config = this.#completed(candidate);
      if (candidate && textOf(config).trim() === "") {
        throw new NineError(
          "EINVAL",
          `${candidate.name} is empty: to remove all settings, apply the text {}`,
        );
      }
      const reason = ["apply", trialMs && `--try ${trialMs / 1000}s`, candidate?.name].filter(Boolean).join(
        " ",
      );
      if (trialMs === undefined) {
        const file = candidate || textOf(config) !== this.#written() ? textOf(config) : undefined;
        return await this.#verified({ config, reason, file, keepsEdits: !candidate });
      }
      const until = () => new Date(Date.now() + trialMs).toISOString();
      // Writing the file even if it is unchanged proves that going back can write it. A second trial has the first one's way back.
      const back = trial?.back ?? current!;
      const outcome = await this.#verified({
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
  rollback(number?: number): Promise<Outcome> {
    return this.#enqueue(async () => {
      const { generations } = this;
      const { current, trial } = generations.index;
      // A stopped node cannot start with an invalid file: the step back from that is the generation that ran last.
      const isBehindFile = this.#target.isStopped && this.#written() !== this.#text;
      const returnsTo = number ?? trial?.back ?? (isBehindFile ? current : generations.find(current)?.parent);
      if (returnsTo === undefined) throw new NineError("ENOENT", "There is no earlier generation");
      const config = this.parse(generations.required(returnsTo), generations.fileOf(returnsTo));
      const step = { config, reason: `rollback to ${returnsTo}`, file: textOf(config), returnsTo };
      return await this.#verified(step).catch(async (thrown) => {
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
        this.parse(text);
        return edit(text) ?? text;
      };
      const config = this.parse(edited(this.#text));
      if (isWithdrawal(this.parse(this.#text), config)) {
        return await this.#withdrawByEdit(config, reason, edited);
      }
      const changes = textOf(config) === this.#text && !remounts
        ? []
        : await this.#target.verify(config, !remounts);
      const written = this.#written();
      let file = written;
      try {
        file = textOf(this.parse(edited(written)));
      } catch (thrown) {
        // A mistake in a hand edit must not fail a command that changes nothing in the configuration.
        if (textOf(config) !== this.#text) throw thrown;
      }
      const trial = this.#trialAfter(reason, edited);
      const isSame = textOf(config) === this.#text && file === written && trial === generations.index.trial;
      if (isSame && changes.length === 0) return undefined;
      const warnings = await this.#commit({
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
    const back = this.#textOf(trial?.back);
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
    if (isWithdrawal(this.parse(this.#text), config, ["export", "allow"])) this.purpose = "force";
    const changes = this.purpose === "force" ? [] : await this.#target.verify(config, true);
    const step = { config, reason, isEdit: true, trial: this.#trialAfter(reason, edit) };
    const warnings = await this.#withdraw(step, edit);
    return { generation: this.generations.index.current, changes, warnings };
  }

  /** Applies a step, and then makes `edit` to `lux9.yaml`. If that fails it throws, and the step stays. Returns warnings. */
  async #withdraw(step: Step, edit: (text: string) => string): Promise<string[]> {
    const warnings: string[] = [];
    try {
      await this.#target.apply(step.config, step.isEdit);
    } catch (thrown) {
      if (this.purpose !== "force") {
        throw await undone(thrown, [() => this.#force(this.parse(this.#text), step.isEdit)]);
      }
      warnings.push(reasonOf(thrown));
    }
    this.#withdrawals.keys.push(...narrowedKeys(this.parse(this.#text), step.config));
    this.#record(step);
    this.generations.update({ trial: step.trial });
    this.#withdrawals.edits.push(edit);
    await this.#saveWithdrawals();
    if (this.#withdrawals.trouble) throw this.#withdrawals.trouble;
    return [...warnings, ...await failuresOf([() => this.generations.save()])];
  }

  #saveWithdrawals(): Promise<void> {
    return this.#withdrawals.save(this.#text, async () => {
      this.#requireRestored();
      if (this.generations.index.trial) await this.generations.save();
    });
  }

  /** At a start: takes up the changes of `lux9.yaml` since the last generation. */
  async #followFile(last: string | undefined): Promise<void> {
    if (last === undefined) return;
    const written = this.#written();
    if (last !== this.#text && !this.#withdrawals.isOfAVersion(written)) {
      this.#withdrawals.keys = narrowedKeys(this.parse(last), this.parse(this.#text));
      await this.#saveWithdrawals();
    }
    // `startingConfig` has added the versions of servers.
    if (written !== this.#text && textOf(this.#completed()) === this.#text) {
      await replaceFile(this.#file, this.#text);
    }
  }

  /** A candidate, or else `lux9.yaml`, with the versions of the servers that run. */
  #completed(candidate?: Candidate): Config {
    const given = this.parse(candidate?.contents ?? this.#written(), candidate?.name);
    return given.servers ? this.parse(versionsKeptIn(given, this.parse(this.#text)), candidate?.name) : given;
  }

  async #force(config: Config, isEdit?: boolean): Promise<void> {
    this.purpose = "force";
    await this.#target.apply(config, isEdit);
  }

  /** Every job of the queue first tries the writes that have failed. */
  #retryWrites(): void {
    this.#enqueue(() => Promise.resolve()).catch(() => {});
  }

  #enqueue<T>(job: () => Promise<T>, purpose: Purpose = "edit"): Promise<T> {
    const done = this.#queue.then(async () => {
      if (this.#isStopping) throw new NineError("EBADF", "The node is stopping: nothing was changed");
      for (const message of await this.#restoreAfterTrial()) this.#target.report?.(message);
      await this.#saveWithdrawals();
      this.purpose = purpose;
      return await job().finally(() => this.purpose = undefined);
    });
    this.#queue = done.catch(() => {});
    return done;
  }

  async #verified(step: Step): Promise<Outcome> {
    this.#requireRestored();
    const changes = await this.#target.verify(step.config);
    const warnings: string[] = [];
    let snapshot: string | undefined;
    // A change that only waits for its restart was applied before.
    if (changes.length > 0 && textOf(step.config) !== this.#text) {
      try {
        snapshot = await this.#target.snapshot?.();
      } catch (thrown) {
        // A full disk or a damaged volume must not block a change that can be rolled back.
        if (changes.some(({ irreversible }) => irreversible)) throw thrown;
        warnings.push(reasonOf(thrown));
      }
    }
    const [written, next] = [this.#written(), textOf(step.config)];
    const isPlain = !step.trial && !this.generations.index.trial && !this.#wouldLoseEdits(written, next);
    if (isPlain && isWithdrawal(this.parse(this.#text), step.config)) {
      warnings.push(...await this.#withdraw(step, (text) => text === written ? next : text));
    } else warnings.push(...await this.#commit(step));
    return { generation: this.generations.index.current, changes, snapshot, warnings };
  }

  /** Writes and applies a step, all or nothing. Returns warnings. */
  async #commit(step: Step): Promise<string[]> {
    this.#requireRestored();
    const { generations } = this;
    const { trial } = generations.index;
    const file = readConfigFile(this.#file);
    const kept = this.#keepEdits(step, file);
    let isWritten = false;
    let isApplying = false;
    try {
      if (step.trial) generations.update({ trial: step.trial });
      if (step.trial || kept !== undefined) await generations.save();
      // Rename leaves the file replaced if only the sync of its folder fails.
      isWritten = step.file !== undefined &&
        (!!step.trial || step.file !== yamlText(file ?? new Uint8Array()));
      if (isWritten) await replaceFile(this.#file, step.file!);
      isApplying = true;
      await this.#target.apply(step.config, step.isEdit);
    } catch (thrown) {
      throw await undone(thrown, [
        () => isWritten && this.#restoreFile(file),
        () => isApplying && this.#force(this.parse(this.#text), step.isEdit),
        () => (generations.update({ trial }), step.trial && generations.save()),
      ]);
    }
    if (!step.trial) clearTimeout(this.#deadline);
    this.#withdrawals.keys.push(...narrowedKeys(this.parse(this.#text), step.config));
    this.#record(step);
    generations.update({ trial: step.trial });
    const warnings = await failuresOf([() => generations.save()]);
    if (warnings.length > 0 && trial && !step.trial) {
      warnings.push("After a restart the node would go back to before the trial");
    }
    if (isWritten || step.file === this.#text) this.#withdrawals.edits = [];
    await this.#saveWithdrawals();
    if (this.#withdrawals.trouble) warnings.push(this.#withdrawals.trouble.message);
    return kept === undefined ? warnings : [this.#keptText(kept), ...warnings];
  }

  /** Saves hand edits that the step would overwrite as a generation, and returns its number. */
  #keepEdits({ file, keepsEdits }: Step, written: Uint8Array | undefined): number | undefined {
    if (file === undefined || keepsEdits || !written || !this.#wouldLoseEdits(this.#written(), file)) {
      return undefined;
    }
    return this.generations.add(written, HAND_EDIT, this.generations.index.current);
  }

  #wouldLoseEdits(written: string, next: string): boolean {
    return written !== "" && written !== this.#text && written !== next;
  }

  #keptText(number: number): string {
    return `lux9.yaml had edits that were never applied: they are kept in ${this.generations.fileOf(number)}`;
  }

  #record({ config, reason, returnsTo, trial }: Step): void {
    const { generations } = this;
    if (
      textOf(config) === this.#text && (returnsTo ?? generations.index.current) === generations.index.current
    ) return;
    this.#text = textOf(config);
    const before = trial?.back ?? generations.index.current;
    const parent = returnsTo === undefined ? before : generations.find(returnsTo)?.parent;
    generations.update({ current: generations.add(this.#text, reason, parent) });
  }

  async #restoreFile(contents: Uint8Array | undefined): Promise<void> {
    if (readConfigText(this.#file) === yamlText(contents ?? new Uint8Array())) return;
    await (contents ? replaceFile(this.#file, contents) : Deno.remove(await Deno.realPath(this.#file)));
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
    const tried = this.#text = this.#textOf(current) ?? this.#text;
    const troubles = await failuresOf([() => this.#force(config)]);
    this.#record({ config, reason: `back to ${back}: ${why}`, returnsTo: back });
    generations.update({ trial: undefined });
    generations.endedTrial = trial;
    this.#unrestored = { text: tried, reason: "" };
    troubles.push(...await this.#restoreAfterTrial());
    if (this.#unrestored) troubles.push(this.#unrestored.reason);
    this.#target.report?.(
      [`The configuration went back to generation ${back}: ${why}`, ...troubles].join(". "),
    );
    return troubles;
  }

  /** Writes the configuration in force to `lux9.yaml` after a trial. If that fails, it is tried again later. Returns warnings. */
  async #restoreAfterTrial(): Promise<string[]> {
    const { generations } = this;
    const unrestored = this.#unrestored;
    if (unrestored === undefined) return [];
    const warnings: string[] = [];
    clearTimeout(this.#deadline);
    try {
      const file = readConfigFile(this.#file);
      if (file && yamlText(file) !== unrestored.text && this.#wouldLoseEdits(yamlText(file), this.#text)) {
        warnings.push(this.#keptText(generations.add(file, HAND_EDIT, generations.index.current)));
        unrestored.text = yamlText(file);
      }
      await generations.save();
      await replaceFile(this.#file, this.#text);
      const { endedTrial } = generations;
      generations.endedTrial = undefined;
      await generations.save().catch((thrown) => {
        generations.endedTrial = endedTrial;
        throw thrown;
      });
      this.#unrestored = undefined;
    } catch (thrown) {
      unrestored.reason =
        `lux9.yaml still has the text of a trial that went back, until it can be restored: ${
          reasonOf(thrown)
        }`;
      unrestored.errno = errnoOf(thrown);
      if (this.#target.isStopped) return warnings;
      this.#deadline = setTimeout(() => this.#retryWrites(), RESTORE_RETRY_MS);
    }
    return warnings;
  }

  #requireRestored(): void {
    if (this.#unrestored) throw new NineError(this.#unrestored.errno ?? "EBUSY", this.#unrestored.reason);
  }

  /** The text of `lux9.yaml`. That of a trial that went back is no hand edit, and counts as restored. */
  #written(): string {
    const text = readConfigText(this.#file);
    return text === this.#unrestored?.text ? this.#text : this.#withdrawals.appliedTo(text);
  }

  #textOf(generation: number | undefined): string | undefined {
    const contents = this.generations.contentsOf(generation);
    return contents instanceof Uint8Array ? yamlText(contents) : contents;
  }
}

/** Stands for the changes of a way back that was not verified. */
export function endOfTrial(back: number): Change {
  return { key: "trial", action: "remove", text: `go back to generation ${back}` };
}
