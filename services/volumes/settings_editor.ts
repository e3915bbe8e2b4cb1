import {
  type Config,
  type Configuration,
  type RetentionConfig,
  retentionIn,
  retentionOf,
  undeclaredIn,
  unsubscribedIn,
  withoutExportsOfVolume,
} from "../../node/config/mod.ts";
import { localGlobsOf } from "./settings.ts";
import type { Volumes } from "./volumes.ts";
import { localIn } from "./edits.ts";

export interface SettingsEditorOptions {
  readonly configuration: Pick<Configuration, "edit" | "parse" | "home">;
  readonly volumes: Pick<Volumes, "store">;
  /** The configuration that the volumes run with. */
  running(): Pick<Config, "subscriptions" | "volumes" | "export">;
}

/** Writes to lux9.yaml the changes that commands make to the settings of a volume. */
export class SettingsEditor {
  readonly #options: SettingsEditorOptions;

  constructor(options: SettingsEditorOptions) {
    this.#options = options;
  }

  /** Changes the bounds of a volume's history. */
  async changeRetention(name: string, change: (before: RetentionConfig) => RetentionConfig): Promise<void> {
    const { configuration, volumes } = this.#options;
    (await volumes.store(name)).makeRoom();
    const own = (text: string) => retentionOf({ volumes: configuration.parse(text).volumes }, name);
    await configuration.edit(
      `volume retention ${name}`,
      (text) => retentionIn(text, name, change(own(text))),
    );
  }

  /** Changes the globs of a volume's local folders. */
  async changeLocal(name: string, change: (globs: readonly string[]) => string[]): Promise<void> {
    const { configuration } = this.#options;
    const edit = (text: string) => localIn(text, name, change(localGlobsOf(configuration.parse(text), name)));
    await configuration.edit(`volume local ${name}`, edit);
  }

  /** Takes out a removed volume, which the next start would otherwise subscribe to, or create, again. */
  async remove(name: string): Promise<void> {
    const { configuration, running } = this.#options;
    const shared = running().subscriptions?.find(({ volume, as = volume }) => as === name)?.volume;
    if (running().export) {
      await configuration.edit(
        `volume rm ${name}`,
        (text) => withoutExportsOfVolume(configuration.parse(text), name, configuration.home),
      );
    }
    if (shared) await configuration.edit(`volume rm ${name}`, (text) => unsubscribedIn(text, shared));
    if (!running().volumes?.some(({ volume }) => volume === name)) return;
    await configuration.edit(`volume rm ${name}`, (text) => undeclaredIn(text, name));
  }
}
