import { reasonOf, replaceFile } from "../../os/mod.ts";
import { yamlText } from "../../lib/yaml/mod.ts";
import { type Config, parseConfig, textOf } from "./schema/config.ts";
import { readConfigFile } from "./schema/config_file.ts";
import { failuresOf, undone } from "./failures.ts";
import { isWithdrawal, narrowedKeys } from "./rights.ts";
import type { Configured, Outcome, Purpose, Step } from "./types.ts";
import type { StoredTexts } from "./stored_texts.ts";

/**
 * Carries out one step at a time: let every service verify, write durably, apply. Replacing `lux9.yaml` is atomic, so a
 * crash leaves the old or the new generation. Only a step that withdraws rights is applied first, since it must hold also if
 * it cannot be written.
 */
export class Steps {
  purpose: Purpose | undefined;
  readonly #stored: StoredTexts;
  readonly #target: Configured;

  /** `cancelDeadline` is called after a step that is not on trial. */
  constructor(stored: StoredTexts, target: Configured, readonly cancelDeadline: () => void) {
    this.#stored = stored;
    this.#target = target;
  }

  async verified(step: Step): Promise<Outcome> {
    this.#stored.requireRestored();
    const changes = await this.#target.verify(step.config);
    const warnings = changes.flatMap(({ warnings = [] }) => warnings);
    let snapshot: string | undefined;
    // A change that only waits for its restart was applied before.
    if (changes.length > 0 && textOf(step.config) !== this.#stored.text) {
      try {
        snapshot = await this.#target.snapshot?.();
      } catch (thrown) {
        // A full disk or a damaged volume must not block a change that can be rolled back.
        if (changes.some(({ irreversible }) => irreversible)) throw thrown;
        warnings.push(reasonOf(thrown));
      }
    }
    const written = this.#stored.written();
    const next = textOf(step.config);
    const isPlain = !step.trial && !this.#stored.generations.index.trial &&
      !this.#stored.wouldLoseEdits(written, next);
    if (isPlain && isWithdrawal(this.#running(), step.config)) {
      warnings.push(...await this.withdraw(step, (text) => text === written ? next : text));
    } else warnings.push(...await this.commit(step));
    return { generation: this.#stored.generations.index.current, changes, snapshot, warnings };
  }

  /** Writes and applies a step, all or nothing. Returns warnings. */
  async commit(step: Step): Promise<string[]> {
    this.#stored.requireRestored();
    const { generations } = this.#stored;
    const { trial } = generations.index;
    const file = readConfigFile(this.#stored.file);
    const kept = this.#stored.keepEdits(step, file);
    let isWritten = false;
    let isApplying = false;
    try {
      if (step.trial) generations.update({ trial: step.trial });
      if (step.trial || kept !== undefined) await generations.save();
      // Rename leaves the file replaced if only the sync of its folder fails.
      isWritten = step.file !== undefined &&
        (!!step.trial || step.file !== yamlText(file ?? new Uint8Array()));
      if (isWritten) await replaceFile(this.#stored.file, step.file!);
      isApplying = true;
      await this.#target.apply(step.config, step.isEdit);
    } catch (thrown) {
      throw await undone(thrown, [
        () => isWritten && this.#stored.restoreFile(file),
        () => isApplying && this.force(this.#running(), step.isEdit),
        () => (generations.update({ trial }), step.trial && generations.save()),
      ]);
    }
    if (!step.trial) this.cancelDeadline();
    this.#stored.withdrawals.keys.push(...narrowedKeys(this.#running(), step.config));
    this.#stored.record(step);
    generations.update({ trial: step.trial });
    const warnings = await failuresOf([() => generations.save()]);
    if (warnings.length > 0 && trial && !step.trial) {
      warnings.push("After a restart the node would go back to before the trial");
    }
    if (isWritten || step.file === this.#stored.text) this.#stored.withdrawals.edits = [];
    await this.#stored.saveWithdrawals();
    if (this.#stored.withdrawals.lastError) warnings.push(this.#stored.withdrawals.lastError.message);
    return kept === undefined ? warnings : [this.#stored.keptText(kept), ...warnings];
  }

  /** Applies a step, and then makes `edit` to `lux9.yaml`. If that fails it throws, and the step stays. Returns warnings. */
  async withdraw(step: Step, edit: (text: string) => string): Promise<string[]> {
    const warnings: string[] = [];
    try {
      await this.#target.apply(step.config, step.isEdit);
    } catch (thrown) {
      if (this.purpose !== "force") {
        throw await undone(thrown, [() => this.force(this.#running(), step.isEdit)]);
      }
      warnings.push(reasonOf(thrown));
    }
    this.#stored.withdrawals.keys.push(...narrowedKeys(this.#running(), step.config));
    this.#stored.record(step);
    this.#stored.generations.update({ trial: step.trial });
    this.#stored.withdrawals.edits.push(edit);
    await this.#stored.saveWithdrawals();
    if (this.#stored.withdrawals.lastError) throw this.#stored.withdrawals.lastError;
    return [...warnings, ...await failuresOf([() => this.#stored.generations.save()])];
  }

  async force(config: Config, isEdit?: boolean): Promise<void> {
    this.purpose = "force";
    await this.#target.apply(config, isEdit);
  }

  #running(): Config {
    return parseConfig(this.#stored.text, this.#stored.file, this.#target.keys);
  }
}
