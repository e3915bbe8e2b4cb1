import { reasonOf } from "../../9p/mod.ts";
import type { Key } from "../membership/mod.ts";
import type { LocalSettings } from "./local_settings.ts";
import type { MeshFolder } from "./mesh_folder.ts";

/** Keeps this node's `LocalSettings` on disk: the owner's choices at once, and members' addresses in batches. */
export class StoredSettings {
  readonly #folder: Pick<MeshFolder, "saveSettings">;
  readonly #onError: (reason: string) => void;
  #current: LocalSettings;
  /** Addresses that members have announced since the settings were last saved. */
  readonly #announced = new Map<Key, readonly string[]>();

  constructor(folder: Pick<MeshFolder, "settings" | "saveSettings">, onError: (reason: string) => void) {
    this.#folder = folder;
    this.#onError = onError;
    this.#current = folder.settings(onError);
  }

  get current(): LocalSettings {
    return this.#current;
  }

  /** Saves the settings durably. If that throws, the earlier ones stay in force. */
  save(settings: LocalSettings): void {
    this.#folder.saveSettings(settings);
    this.#current = settings;
  }

  /** Notes a member's addresses for the next `saveAddresses`. */
  noteAddresses(key: Key, addresses: readonly string[]): void {
    this.#announced.set(key, addresses);
  }

  /** Stores the members' addresses for the next start. */
  saveAddresses(): void {
    const known = this.#current.addresses;
    const fresh = [...this.#announced].filter(([key, addresses]) => known[key]?.join() !== addresses.join());
    this.#announced.clear();
    if (fresh.length === 0) return;
    this.remember({
      addresses: { ...known, ...Object.fromEntries(fresh.map(([key, all]) => [key, [...all]])) },
    });
  }

  /** Saves hints that only help the next start. A failure is only reported: a full disk must not cost a connection. */
  remember(hints: Partial<LocalSettings>): void {
    this.#current = { ...this.#current, ...hints };
    try {
      this.#folder.saveSettings(this.#current);
    } catch (thrown) {
      this.#onError(reasonOf(thrown));
    }
  }
}
