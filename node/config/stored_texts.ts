import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { errnoOf, NineError, reasonOf, replaceFile } from "../../os/mod.ts";
import { checkedYaml, yamlText } from "../../lib/yaml/mod.ts";
import { type Config, textOf } from "./schema/config.ts";
import { CONFIG_BYTES_MAX, configFileOf, readConfigFile, readConfigText } from "./schema/config_file.ts";
import { Generations } from "./generations.ts";
import type { ConfigurationStatus, Step } from "./types.ts";
import { Withdrawals } from "./withdrawals.ts";

const HAND_EDIT = "hand edit, never applied";
const RESTORE_RETRY_MS = 10_000;

/** The text in force, and its copies in the home: `lux9.yaml`, which may have hand edits or lag behind, and the generations. */
export class StoredTexts {
  readonly generations: Generations;
  readonly withdrawals: Withdrawals;
  readonly file: string;
  text: string;
  /** While `lux9.yaml` could not be restored after a trial: its text, which a generation has, and the reason. */
  unrestored: { text: string; reason: string; errno?: number } | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** `retry` is called some time after a write has failed. `isStopped`: no node runs in the home. */
  constructor(
    home: string,
    running: Config | undefined,
    readonly retry: () => void,
    readonly isStopped = false,
  ) {
    this.generations = new Generations(home);
    this.file = configFileOf(home);
    this.withdrawals = new Withdrawals(home, retry);
    this.text = running ? textOf(running) : this.textOf(this.generations.index.current) ?? "";
  }

  async close(): Promise<void> {
    await this.saveWithdrawals();
    this.withdrawals.stop();
    clearTimeout(this.#timer);
  }

  status(): ConfigurationStatus {
    const { current, trial } = this.generations.index;
    const unrestored = this.unrestored?.reason;
    const isEdited = !hasSameSettings(this.written(), this.text);
    const unsaved = this.withdrawals.lastError?.message;
    return {
      generation: current,
      isEdited,
      ...trial && { trial },
      ...unsaved && { unsaved },
      ...unrestored && { unrestored },
    };
  }

  /** The text of `lux9.yaml`. The text of a trial that went back is no hand edit, and counts as restored. */
  written(): string {
    const text = readConfigText(this.file);
    return text === this.unrestored?.text ? this.text : this.withdrawals.appliedTo(text);
  }

  textOf(generation: number | undefined): string | undefined {
    const contents = this.generations.contentsOf(generation);
    return contents instanceof Uint8Array ? yamlText(contents) : contents;
  }

  wouldLoseEdits(written: string, next: string): boolean {
    return written !== "" && written !== this.text && written !== next;
  }

  /** Saves hand edits that the step would overwrite as a generation, and returns its number. */
  keepEdits({ file, keepsEdits }: Step, written: Uint8Array | undefined): number | undefined {
    if (file === undefined || keepsEdits || !written || !this.wouldLoseEdits(this.written(), file)) {
      return undefined;
    }
    return this.generations.add(written, HAND_EDIT, this.generations.index.current);
  }

  keptText(number: number): string {
    return `lux9.yaml had edits that were never applied: they are kept in ${this.generations.fileOf(number)}`;
  }

  record({ config, reason, returnsTo, trial }: Step): void {
    const { generations } = this;
    if (
      textOf(config) === this.text && (returnsTo ?? generations.index.current) === generations.index.current
    ) return;
    this.text = textOf(config);
    const before = trial?.back ?? generations.index.current;
    const parent = returnsTo === undefined ? before : generations.find(returnsTo)?.parent;
    generations.update({ current: generations.add(this.text, reason, parent) });
  }

  async restoreFile(contents: Uint8Array | undefined): Promise<void> {
    if (readConfigText(this.file) === yamlText(contents ?? new Uint8Array())) return;
    await (contents ? replaceFile(this.file, contents) : Deno.remove(await Deno.realPath(this.file)));
  }

  saveWithdrawals(): Promise<void> {
    return this.withdrawals.save(this.text, async () => {
      this.requireRestored();
      if (this.generations.index.trial) await this.generations.save();
    });
  }

  /** Writes the configuration in force to `lux9.yaml` after a trial. If that fails, it is tried again later. Returns warnings. */
  async restoreAfterTrial(): Promise<string[]> {
    const { generations } = this;
    const unrestored = this.unrestored;
    if (unrestored === undefined) return [];
    const warnings: string[] = [];
    clearTimeout(this.#timer);
    try {
      const file = readConfigFile(this.file);
      if (file && yamlText(file) !== unrestored.text && this.wouldLoseEdits(yamlText(file), this.text)) {
        warnings.push(this.keptText(generations.add(file, HAND_EDIT, generations.index.current)));
        unrestored.text = yamlText(file);
      }
      await generations.save();
      await replaceFile(this.file, this.text);
      const { endedTrial } = generations;
      generations.endedTrial = undefined;
      await generations.save().catch((thrown) => {
        generations.endedTrial = endedTrial;
        throw thrown;
      });
      this.unrestored = undefined;
    } catch (thrown) {
      unrestored.reason =
        `lux9.yaml still has the text of a trial that went back, until it can be restored: ${
          reasonOf(thrown)
        }`;
      unrestored.errno = errnoOf(thrown);
      if (this.isStopped) return warnings;
      this.#timer = setTimeout(this.retry, RESTORE_RETRY_MS);
    }
    return warnings;
  }

  requireRestored(): void {
    if (this.unrestored) throw new NineError(this.unrestored.errno ?? "EBUSY", this.unrestored.reason);
  }
}

/** Comments and layout leave nothing to apply. An invalid text counts as different. */
function hasSameSettings(written: string, running: string): boolean {
  const settings = (text: string): unknown =>
    checkedYaml(z.unknown(), text, "lux9.yaml", CONFIG_BYTES_MAX).value;
  try {
    return written === running || isDeepStrictEqual(settings(written), settings(running));
  } catch {
    return false;
  }
}
