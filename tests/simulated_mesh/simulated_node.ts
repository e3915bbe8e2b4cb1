import { Buffer } from "node:buffer";
import type { Node } from "../../mesh/membership/testing/fixture.ts";
import {
  accessTo,
  type Body,
  type Key,
  type Membership,
  Operations,
  type SharedVolume,
  volumeKeyStatement,
} from "../../mesh/membership/mod.ts";
import { AntiEntropySchedule } from "../../mesh/replication/anti_entropy/schedule/anti_entropy_schedule.ts";
import { type AuthorHere, volumeRights } from "../../mesh/replication/anti_entropy/volume_rights.ts";
import { Copy, keyOf } from "../../state/sync/testing/copy.ts";
import type { Rights } from "../../state/volume/mod.ts";

/** Seconds since 1970 when a schedule begins. */
const START_SEC = 1_800_000_000;
export const VOLUME = "volume";

/** A word that a node wrote, and the record that has it. */
export interface Word {
  readonly token: string;
  readonly number: number;
}

export interface NodeOptions {
  /** From 1 on, and of each node another one. */
  readonly number: number;
  readonly member: Node;
  readonly isHonest: boolean;
  /** Whose volume key it writes with: its own, or one that was copied. */
  readonly keyNumber?: number;
  /** How far its clock is off, seconds. */
  readonly offSec: number;
  readonly random: () => number;
}

/** A node without network, disk and database: who it takes for a member, its copy of the volume, and when it exchanges with whom. */
export class SimulatedNode {
  readonly number: number;
  readonly isHonest: boolean;
  readonly member: Node;
  readonly copy: Copy;
  readonly schedule: AntiEntropySchedule;
  readonly words: Word[] = [];
  readonly #options: NodeOptions;
  rights: Rights | undefined;
  /** It does not come back. */
  hasLeft = false;
  /** When the schedule has something to do. */
  wakeMs = Infinity;
  #seen: Membership | undefined;
  #has = "";
  #records = -1;
  /** How many operations are on disk. */
  #kept = 0;

  constructor(options: NodeOptions) {
    const { number, member, isHonest, keyNumber = number, random } = this.#options = options;
    this.number = number;
    this.member = member;
    this.isHonest = isHonest;
    const key = { key: keyOf(keyNumber) };
    this.copy = number === 1 ? Copy.first(1, key) : new Copy(number, key);
    this.copy.flush();
    this.schedule = new AntiEntropySchedule({ random });
    this.keep();
  }

  get name(): string {
    return this.#options.keyNumber === undefined ? this.member.name : `${this.member.name}'s double`;
  }

  get key(): Key {
    return this.member.key;
  }

  get membership(): Membership {
    return this.member.operations.membership;
  }

  get shared(): SharedVolume | undefined {
    return this.membership.volumes.values().find(({ volume }) => volume === VOLUME);
  }

  /** Whether it still belongs to the mesh, as it knows itself. */
  get isIn(): boolean {
    const self = this.membership.members.get(this.key);
    return !this.hasLeft && self !== undefined && self.removed === undefined;
  }

  /** What its copy has, as hints tell it. */
  get has(): string {
    if (this.copy.durable !== this.#records) {
      this.#records = this.copy.durable;
      const heads = Array.from(
        this.copy.authors().entries(),
        ([author, { number }]) => `${author}:${number}`,
      );
      this.#has = `${this.#records} ${heads.sort().join()}`;
    }
    return this.#has;
  }

  setTime(nowMs: number): void {
    const sec = Math.floor(START_SEC + nowMs / 1000 + this.#options.offSec);
    this.member.time = Math.max(0, sec);
    this.copy.now = this.member.time;
  }

  /** Takes notice of who belongs to the mesh now. False where nothing is new. */
  renew(): boolean {
    const { membership, shared } = this;
    if (membership === this.#seen) return false;
    this.#seen = membership;
    if (shared !== undefined) {
      this.rights = volumeRights(membership, shared, this.key);
      this.schedule.allowed();
    }
    return true;
  }

  /** What others said is on disk, too. */
  keep(): void {
    this.#kept = this.member.operations.size;
  }

  /** Goes on from what was durable. Returns the words that are gone. */
  crash(): string[] {
    const { copy, member } = this;
    const kept = copy.authors().get(copy.self.author)?.number ?? 0;
    const lost = this.words.filter(({ number }) => number > kept);
    this.words.splice(this.words.length - lost.length);
    copy.restart();
    if (this.#kept < member.operations.size) {
      const operations = new Operations();
      for (const { bytes } of [...member.operations].slice(0, this.#kept)) {
        operations.add(bytes, member.operations);
      }
      member.operations = operations;
    }
    return lost.map(({ token }) => token);
  }

  /** Whose records its copy has. */
  get authors(): AuthorHere[] {
    return Array.from(
      this.copy.authors().entries(),
      ([author, { number, key }]) => ({ author, number, key }),
    );
  }

  /** What it has yet to say for its copy to be one of the shared volume. */
  subscription({ id, holders }: SharedVolume): Body[] {
    const { membership, key } = this;
    const volumeKey = hex(this.copy.self.key);
    const bodies: Body[] = [];
    if (membership.volumeKeys.get(volumeKey) !== key) {
      const { keyNumber = this.number } = this.#options;
      const proof = keyOf(keyNumber).sign(volumeKeyStatement(membership.id, key));
      bodies.push({ kind: "volume-keys", keys: [{ key: volumeKey, proof }] });
    }
    const member = membership.members.get(key)!;
    if (!holders.has(key) && accessTo(membership.volumes.get(id)!, member)) {
      bodies.push({ kind: "copy", share: id, isHeld: true });
    }
    return accessTo(membership.volumes.get(id)!, member) ? bodies : [];
  }

  /** Whether it connects with that member. Liars do with everybody. */
  allows(other: SimulatedNode): boolean {
    if (!this.isHonest) return !this.hasLeft;
    const member = this.membership.members.get(other.key);
    return this.isIn && member !== undefined && member.removed === undefined;
  }

  /** Whether it exchanges the volume with that member. */
  exchangesWith(other: SimulatedNode): boolean {
    if (!this.isHonest) return true;
    const { membership, shared } = this;
    if (shared === undefined) return false;
    return [this.key, other.key].every((key) => {
      const member = membership.members.get(key);
      return member !== undefined && accessTo(shared, member) !== undefined && shared.holders.has(key);
    });
  }
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
