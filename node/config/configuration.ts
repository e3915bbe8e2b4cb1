import { errnoOf, NineError, reasonOf, replaceFile } from "../../os/mod.ts";
import { yamlText } from "../../yaml/mod.ts";
import { type Config, type ConfigKeys, parseConfig, readConfig, textOf } from "./config.ts";
import { configFileOf, readConfigFile } from "./config_file.ts";
import { Generations } from "./generations.ts";
import type { Candidate, Change, ConfigurationStatus, Configured, Outcome } from "./types.ts";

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

/** The configuration that a node starts with: `lux9.yaml`, unless that was on trial and nobody confirmed it. */
export function startingConfig(home: string, keys: ConfigKeys): Config {
  const generations = new Generations(home);
  const back = generations.contentsOf(generations.index.trial?.back);
  return back === undefined ? readConfig(home, keys) : parseConfig(back, configFileOf(home), keys);
}

/**
 * The one owner of a home's configuration. Every change goes through its queue: parse, let every service verify, write
 * durably, apply. Replacing `lux9.yaml` is the atomic step, so a crash leaves the old or the new generation.
 */
export class Configuration {
  readonly generations: Generations;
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
    this.#text = running ? textOf(running) : this.#textOf(this.generations.index.current) ?? "";
  }

  /** The text of the configuration in force. */
  get text(): string {
    return this.#text;
  }

  get isRunning(): boolean {
    return !this.#target.isStopped;
  }

  /** Opens the queue, once all services run. A hand edit that the node has started with becomes a generation. */
  start(): Promise<void> {
    const { generations } = this;
    const recover = async () => {
      if (generations.contentsOf(generations.index.trial?.back) !== undefined) {
        return void await this.#abandonTrial("the node stopped during the trial");
      }
      const { current } = generations.index;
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
    clearTimeout(this.#deadline);
  }

  parse(contents: string | Uint8Array, name = this.#file): Config {
    return parseConfig(contents, name, this.#target.keys);
  }

  status(): ConfigurationStatus {
    const { current, trial } = this.generations.index;
    const unrestored = this.#unrestored?.reason;
    const isEdited = this.#written() !== this.#text;
    return { generation: current, isEdited, ...trial && { trial }, ...unrestored && { unrestored } };
  }

  /** What `apply` would do. */
  plan(candidate?: Candidate): Promise<Outcome> {
    const plan = async () => {
      const config = this.parse(candidate?.contents ?? this.#written(), candidate?.name);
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
    return this.#target.isStopped ? plan() : this.#enqueue(plan);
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
      const config = this.parse(candidate?.contents ?? this.#written(), candidate?.name);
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
        return await this.#verified({ config, reason, file: candidate && textOf(config) });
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
    });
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
    });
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
      let { trial } = generations.index;
      const back = this.#textOf(trial?.back);
      if (trial && back !== undefined && edited(back) !== back) {
        const text = textOf(this.parse(edited(back)));
        trial = { ...trial, back: generations.add(text, `${reason}, without the trial`, trial.back) };
      }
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

  #enqueue<T>(job: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(async () => {
      if (this.#isStopping) throw new NineError("EBADF", "The node is stopping: nothing was changed");
      for (const message of await this.#restoreAfterTrial()) this.#target.report?.(message);
      return job();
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
    warnings.push(...await this.#commit(step));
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
      const troubles = await failuresOf([
        () => isWritten && this.#restoreFile(file),
        () => isApplying && this.#target.apply(this.parse(this.#text), step.isEdit),
        () => (generations.update({ trial }), step.trial && generations.save()),
      ]);
      const left = troubles.length === 0
        ? "Nothing was changed"
        : `Undoing it failed too: ${troubles.join("; ")}`;
      throw new NineError(errnoOf(thrown), `${reasonOf(thrown)}. ${left}`);
    }
    if (!step.trial) clearTimeout(this.#deadline);
    this.#record(step);
    generations.update({ trial: step.trial });
    const warnings = await failuresOf([() => generations.save()]);
    if (warnings.length > 0 && trial && !step.trial) {
      warnings.push("After a restart the node would go back to before the trial");
    }
    return kept === undefined ? warnings : [this.#keptText(kept), ...warnings];
  }

  /** Saves hand edits that the step would overwrite as a generation, and returns its number. */
  #keepEdits({ file, keepsEdits }: Step, written: Uint8Array | undefined): number | undefined {
    if (file === undefined || keepsEdits || !written || !this.#wouldLoseEdits(yamlText(written), file)) {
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
    if (this.#written() === yamlText(contents ?? new Uint8Array())) return;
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
    const troubles = await failuresOf([() => this.#target.apply(config)]);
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
      // Every job of the queue tries it first.
      this.#deadline = setTimeout(
        () => this.#enqueue(() => Promise.resolve()).catch(() => {}),
        RESTORE_RETRY_MS,
      );
    }
    return warnings;
  }

  #requireRestored(): void {
    if (this.#unrestored) throw new NineError(this.#unrestored.errno ?? "EBUSY", this.#unrestored.reason);
  }

  /** The text of `lux9.yaml`. That of a trial that went back is no hand edit, and counts as restored. */
  #written(): string {
    const text = yamlText(readConfigFile(this.#file) ?? new Uint8Array());
    return text === this.#unrestored?.text ? this.#text : text;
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

/** Runs every step, and returns the reasons of those that failed. */
async function failuresOf(steps: readonly (() => unknown)[]): Promise<string[]> {
  const reasons: string[] = [];
  for (const step of steps) {
    try {
      await step();
    } catch (thrown) {
      reasons.push(reasonOf(thrown));
    }
  }
  return reasons;
}
