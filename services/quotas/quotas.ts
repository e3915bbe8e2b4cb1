import { NineError, reasonOf, type StatFs } from "../../9p/mod.ts";
import type { Subscribers } from "../../os/mod.ts";
import type { Amount, Usage } from "../../servers/volume/mod.ts";
import type { Dispatcher } from "../base/scheduler/mod.ts";
import { type Declared, withDeclared } from "./declared.ts";
import { type Limits, readLimits, withSettings, writeLimits } from "./limits.ts";
import { type Kind, type Setting, type Unit, UNITS, type Value } from "./settings.ts";
import { Serial } from "../../lib/async/serial.ts";

/** How long a volume without limits is still counted after a query. */
const LINGER_MS = 30_000;

/** The node's volumes, as quotas use them. */
interface Volumes {
  readonly opening: Subscribers<[name: string, usage: Usage]>;
  readonly options: { onError(name: string, reason: string): void };
  served(): string[];
  usage(name: string): Promise<Usage>;
}

/**
 * Holds volumes and users to their limits on bytes and files, and gives the dispatcher the other settings. A user's
 * files count in all volumes together.
 */
export class Quotas {
  /** From `quotas.json`. */
  #stored: Limits;
  #declared: Declared;
  #limits: Limits;
  readonly #usages = new Map<string, Usage>();
  readonly #changing = new Serial();
  #counting = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  private constructor(
    readonly file: string,
    readonly volumes: Volumes,
    readonly dispatcher: Dispatcher,
    declared: Declared,
  ) {
    this.#stored = readLimits(file);
    this.#declared = declared;
    this.#limits = withDeclared(this.#stored, declared);
    dispatcher.setTerms(this.#limits.users);
  }

  /** Resolves when the limits in the file and the declared ones hold. */
  static async open(
    file: string,
    volumes: Volumes,
    dispatcher: Dispatcher,
    declared: Declared,
  ): Promise<Quotas> {
    const quotas = new Quotas(file, volumes, dispatcher, declared);
    volumes.opening.subscribe((name, usage) => quotas.#isLimited(name) && quotas.#enforce(name, usage));
    await quotas.#enforceAll();
    return quotas;
  }

  get limits(): Limits {
    return this.#limits;
  }

  async used(kind: Kind, name: string, unit: Unit): Promise<number> {
    this.#counting++;
    try {
      for (const volume of kind === "volumes" ? [name] : this.volumes.served()) {
        await this.#count(volume, await this.volumes.usage(volume));
      }
      return this.#used(kind, name, unit);
    } finally {
      this.#counting--;
      this.#stopLater();
    }
  }

  /** Sets or ends a limit in `quotas.json`. One below what is used is allowed: nothing grows until enough is removed. */
  set(kind: Kind, name: string, setting: Setting, value: Value): Promise<void> {
    return this.#change(async () => {
      const stored = {
        ...this.#stored,
        [kind]: withSettings(this.#stored[kind], name, { [setting]: value }),
      };
      await writeLimits(this.file, stored);
      this.#stored = stored;
    });
  }

  /** Replaces the limits that come from `lux9.yaml`. */
  declare(declared: Declared): Promise<void> {
    return this.#change(() => this.#declared = declared);
  }

  isDeclared(kind: Kind, name: string, setting: Setting): boolean {
    return this.#declared?.[kind][name]?.[setting] !== undefined;
  }

  close(): void {
    clearTimeout(this.#timer);
  }

  #change(change: () => unknown): Promise<void> {
    return this.#changing.run(async () => {
      await change();
      this.#limits = withDeclared(this.#stored, this.#declared);
      this.dispatcher.setTerms(this.#limits.users);
      await this.#enforceAll();
      this.#stopLater();
    });
  }

  #isLimited(volume: string): boolean {
    const { volumes, users } = this.#limits;
    return volumes.has(volume) ||
      users.values().some((limit) => UNITS.some((unit) => limit[unit] !== undefined));
  }

  async #enforceAll(): Promise<void> {
    for (const name of this.volumes.served()) {
      if (this.#isLimited(name)) await this.#enforce(name, this.volumes.usage(name));
    }
  }

  /** A damaged volume keeps neither the node nor the other volumes from being served. */
  async #enforce(volume: string, usage: Usage | Promise<Usage>): Promise<void> {
    try {
      await this.#count(volume, await usage);
    } catch (thrown) {
      this.volumes.options.onError(volume, `Its files cannot be counted for quotas: ${reasonOf(thrown)}`);
    }
  }

  #count(volume: string, usage: Usage): Promise<void> {
    this.#usages.set(volume, usage);
    usage.limiter ??= {
      admit: (user, forUser, forVolume) => {
        this.#admit("volumes", volume, forVolume);
        this.#admit("users", user, forUser);
      },
      statfs: (disk, user) => this.#statfs(disk, [["volumes", volume], ["users", user]]),
    };
    return usage.count();
  }

  #stopLater(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      if (this.#counting > 0) return;
      for (const [volume, usage] of this.#usages) if (!this.#isLimited(volume)) usage.stop();
    }, LINGER_MS);
  }

  #used(kind: Kind, name: string, unit: Unit): number {
    if (kind === "volumes") return this.#usages.get(name)!.total[unit];
    let used = 0;
    for (const usage of this.#usages.values()) used += usage.ofUser(name)[unit];
    return used;
  }

  #admit(kind: Kind, name: string, growth: Amount): void {
    const limit = this.#limits[kind].get(name);
    if (limit === undefined) return;
    for (const unit of UNITS) {
      const used = this.#used(kind, name, unit);
      if (growth[unit] <= 0 || used + growth[unit] <= (limit[unit] ?? Infinity)) continue;
      throw new NineError(
        "EDQUOT",
        `/quota/${kind}/${name}/${unit} allows ${limit[unit]}, ${used} are used, and this needs ${
          growth[unit]
        } more: remove files or raise the limit`,
      );
    }
  }

  /** As with project quotas of XFS, the limit is the size. Of two limits, the one with less room is shown. */
  #statfs(disk: StatFs, holders: readonly (readonly [Kind, string])[]): StatFs {
    const [bytes, files] = UNITS.map((unit) =>
      holders.flatMap(([kind, name]) => {
        const limit = this.#limits[kind].get(name)?.[unit];
        return limit === undefined
          ? []
          : [{ limit, free: Math.max(0, limit - this.#used(kind, name, unit)) }];
      }).sort((a, b) => a.free - b.free).at(0)
    );
    const blocks = (count: number) => Math.floor(count / disk.bsize);
    return {
      ...disk,
      ...bytes &&
        {
          // No blocks at all would mean a file server without a disk.
          blocks: Math.max(1, blocks(bytes.limit)),
          bfree: blocks(bytes.free),
          bavail: Math.min(disk.bavail, blocks(bytes.free)),
        },
      ...files && { files: files.limit, ffree: files.free },
    };
  }
}
