import { isDeepStrictEqual } from "node:util";
import { Serial } from "../../../lib/async/serial.ts";
import { reasonOf } from "../../../os/mod.ts";
import { accessTo, type Member, type SharedVolume, unsharing } from "../../membership/mod.ts";
import type { LocalSettings, RunningMesh } from "../../runtime/mod.ts";
import { changesOf } from "./declared_share_history.ts";
import { nextShareStep, type Share, type ShareStep, termsText } from "./declared_share_step.ts";

export interface DeclaredSharesOptions {
  mesh(): Pick<RunningMesh, "kept" | "settings">;
  /** The present name of the member that has the rights which lux9.yaml gives to this name. */
  holderOf(written: string): string | undefined;
  /** The id of a local volume; undefined if there is none of that name. */
  volumeId(name: string): Promise<string | undefined>;
  share(terms: Share): Promise<void>;
  /** Takes a copy of the shared volume `name` as the local volume `as`. */
  subscribe(name: string, as: string): Promise<void>;
  /** Tells the user of a change of access that no command may have printed. */
  report(message: string): void;
}

/** Why the entries are set: the node starts, the user runs `apply` or `rollback`, or anything else changes lux9.yaml. */
export type Occasion = "start" | "explicit" | "change";

interface Entry {
  readonly share: Share;
  occasion: Occasion;
  /** Why it is not in force yet. */
  reason?: string;
  /** How the share differs from this entry, if a later command has changed it. */
  difference?: string;
}

/** The key `shares` of lux9.yaml. It carries out the steps of `nextShareStep`, and records the entries that were applied. */
export class DeclaredShares {
  readonly #options: DeclaredSharesOptions;
  #entries = new Map<string, Entry>();
  /** False until lux9.yaml is known, and after `close`. No entry counts as removed then. */
  #isSet = false;
  /** Why the shares of removed entries could not be ended, by volume. */
  readonly #unended = new Map<string, string>();
  readonly #turn = new Serial();

  constructor(options: DeclaredSharesOptions) {
    this.#options = options;
  }

  get waiting(): { volume: string; reason: string }[] {
    return [
      ...[...this.#entries].flatMap(([volume, { reason }]) => reason ? [{ volume, reason }] : []),
      ...[...this.#unended].map(([volume, reason]) => ({ volume, reason })),
    ];
  }

  get overruled(): { volume: string; reason: string }[] {
    return [...this.#entries].flatMap(([volume, { difference }]) =>
      difference ? [{ volume, reason: difference }] : []
    );
  }

  /** Resolves when each entry has been tried. */
  set(shares: readonly Share[], occasion: Occasion): Promise<void> {
    this.#isSet = true;
    this.#entries = new Map(shares.map((share) => {
      const before = this.#entries.get(share.volume);
      const isSame = before && isDeepStrictEqual(before.share, share);
      // `lux9 apply` grants a withdrawn right again only if its printed plan said so.
      const stays = isSame && !(occasion === "explicit" && before.difference);
      return [share.volume, stays ? before : { share, occasion }];
    }));
    return this.retry();
  }

  /** Whether the removal of this volume's entry ends a share. Another node's share is not this node's to end. */
  endsWithEntry(volume: string): boolean {
    const { kept, settings } = this.#options.mesh();
    return this.#held({ volume })?.sharer === kept.key &&
      settings.declared?.find((one) => one.volume === volume)?.endsWithEntry === true;
  }

  /** Why the entry cannot be made true, if it names a guest that lacks the volume. Only a command lists the history that a guest would get. */
  guestRefusal(share: Share): string | undefined {
    const kept = this.guestsOf(share);
    const name = share.with?.find((name) => this.#guestCalled(name) && !kept.includes(name));
    return name &&
      `${name} is a guest, whom lux9.yaml cannot add: name it in lux9 share ${share.volume} --with`;
  }

  /** The guests that have the entry's volume now. */
  guestsOf(share: Share): string[] {
    const held = this.#held(share);
    return this.#options.mesh().kept.members.filter((one) => one.only && held && accessTo(held, one)).map((
      { name },
    ) => name);
  }

  #guestCalled(name: string): boolean {
    return this.#options.mesh().kept.members.some((one) => one.only && one.name === name);
  }

  /** Call when a command has taken the share over, before its entry is removed: that removal ends nothing. */
  release(volume: string): void {
    this.#entries.delete(volume);
    if (this.endsWithEntry(volume)) this.#amend(volume, { endsWithEntry: undefined });
  }

  close(): void {
    this.#isSet = false;
    this.#entries = new Map();
  }

  /** Never rejects: a failure becomes the entry's reason. */
  async retry(): Promise<void> {
    if (this.#entries.size === 0 && this.#removed.length === 0) return;
    await this.#turn.run(async () => {
      this.#unended.clear();
      for (const volume of this.#removed) {
        try {
          this.#end(volume);
        } catch (thrown) {
          this.#unended.set(volume, `its entry is removed, but the share has not ended: ${reasonOf(thrown)}`);
        }
      }
      for (const entry of this.#entries.values()) {
        await this.#apply(entry).catch((thrown) => entry.reason = reasonOf(thrown));
      }
    });
  }

  /** The volumes whose entries were applied, and are gone. */
  get #removed(): string[] {
    const records = this.#isSet ? this.#options.mesh().settings.declared ?? [] : [];
    return records.filter((one) => one.endsWithEntry && !this.#entries.has(one.volume)).map((one) =>
      one.volume
    );
  }

  #end(volume: string): void {
    if (!this.endsWithEntry(volume)) return this.#amend(volume, { endsWithEntry: undefined });
    const { kept } = this.#options.mesh();
    kept.write(unsharing(kept.membership, this.#held({ volume })!));
    // No entry has these terms, so one that is put back counts as new.
    this.#amend(volume, { endsWithEntry: undefined, terms: "" });
    this.#options.report(`${volume} is no longer shared, since its entry in lux9.yaml is removed`);
  }

  async #apply(entry: Entry): Promise<void> {
    const { share } = entry;
    const volumeId = this.#held(share) ? undefined : await this.#options.volumeId(share.volume);
    if (this.#entries.get(share.volume) !== entry) return;
    let step = this.#nextStep(entry, volumeId);
    if (step.kind === "subscribe") {
      await this.#options.subscribe(step.name, share.volume);
      step = this.#nextStep(entry, volumeId);
    }
    if (step.kind === "unshare") {
      const { kept } = this.#options.mesh();
      kept.write(unsharing(kept.membership, step.share));
      step = this.#nextStep(entry, step.share.volume);
    } else if (step.kind === "share") {
      await this.#options.share(step.terms);
      if (!this.#isNew(entry)) this.#recordAutomatic(share);
      if (entry.occasion === "start") {
        this.#options.report(`lux9.yaml shares ${share.volume} with ${termsText(step.terms)}`);
      }
      step = this.#nextStep(entry, volumeId);
    }
    entry.difference = step.kind === "overruled" ? step.difference : undefined;
    if (step.kind === "wait") {
      entry.reason = step.reason;
      return;
    }
    const missing = share.with?.filter((name) => !this.#memberOf(name) || this.#guestCalled(name)) ?? [];
    const unknown = missing.filter((name) => !this.#guestCalled(name));
    entry.reason = unknown.length > 0
      ? `the mesh has no member ${unknown.join(", ")}`
      : this.guestRefusal(share);
    this.#record(entry, missing);
  }

  #nextStep(entry: Entry, volumeId: string | undefined): ShareStep {
    const { kept, settings } = this.#options.mesh();
    const { share } = entry;
    const record = settings.declared?.find(({ volume }) => volume === share.volume);
    return nextShareStep({
      kept,
      declared: share,
      memberOf: (name) => this.#memberOf(name),
      volumeId,
      held: this.#held(share),
      isNew: this.#isNew(entry),
      awaited: record?.awaited,
      automatic: record?.automatic,
    });
  }

  /** An entry that a node starts with and has no record of may be as old as the share, so it does not count as new. */
  #isNew({ share, occasion }: Entry): boolean {
    if (occasion === "explicit") return true;
    const record = this.#options.mesh().settings.declared?.find(({ volume }) => volume === share.volume);
    return record === undefined ? occasion !== "start" : record.terms !== termsText(share);
  }

  /** A record outlasts its entry, so that an old lux9.yaml that is put back does not count as an edit. */
  #record(entry: Entry, missing: string[]): void {
    const mesh = this.#options.mesh();
    const { volume } = entry.share;
    const records = mesh.settings.declared ?? [];
    const isNew = this.#isNew(entry);
    const before = records.find((one) => one.volume === volume);
    if (!isNew && before) {
      const isDeclared = this.#entries.get(volume) === entry;
      if (isDeclared && !before.endsWithEntry) this.#amend(volume, { endsWithEntry: true });
      return;
    }
    const removed = [...mesh.kept.membership.members.values()].filter((one) => one.removed).map(({ name }) =>
      name
    );
    // Removed nodes are not awaited, as their access may have been withdrawn. A replacement inherits any access that remained.
    const awaited = missing.filter((name) => isNew || !removed.includes(name));
    const record = { volume, terms: termsText(entry.share), awaited, endsWithEntry: true };
    mesh.settings = {
      ...mesh.settings,
      declared: [...records.filter((one) => one.volume !== volume), record],
    };
    entry.occasion = "change";
  }

  /** Notes that no user asked for this node's last change of the share, so it must give way to concurrent withdrawals. */
  #recordAutomatic(share: Share): void {
    const mesh = this.#options.mesh();
    const held = this.#held(share);
    const automatic = held &&
      changesOf(mesh.kept, held.id).findLast(({ author }) => author === mesh.kept.key)?.id;
    this.#amend(share.volume, { automatic });
  }

  #amend(volume: string, fields: Partial<NonNullable<LocalSettings["declared"]>[number]>): void {
    const mesh = this.#options.mesh();
    const declared = mesh.settings.declared?.map((one) =>
      one.volume === volume ? { ...one, ...fields } : one
    );
    mesh.settings = { ...mesh.settings, declared };
  }

  #memberOf(written: string): Member | undefined {
    const holder = this.#options.holderOf(written);
    return this.#options.mesh().kept.members.find(({ name }) => name === holder);
  }

  #held({ volume }: Share): SharedVolume | undefined {
    const { kept, settings } = this.#options.mesh();
    return kept.membership.volumes.values().find(({ id }) => settings.copies[id]?.name === volume);
  }
}
