import { gapText, STALL_MS } from "../../lib/stages/mod.ts";
import { realClock } from "../../lib/time/real_clock.ts";
import type { MeshVolume } from "../../mesh/replication/shares/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";
import { changedPaths } from "./changed_paths.ts";
import { countsOf, type Host, meshOf, type Replica, replicasOf } from "./host.ts";
import { type Change, lastRecordOf, type Note, type Unsent } from "./note.ts";
import { notePath } from "./note_files.ts";
import { undoneChange } from "./undone_change.ts";

const LOOK_MS = { first: 2, last: 100 };

/** Changes do not arrive. The message says which. */
export class Stalled extends Error {}

/** Waits until this node shows the changes that the note of a lock names, in its replicas and their folders. */
export class Arrival {
  /** What `run` is waiting for. */
  waitsFor = "the changes of earlier holders";
  /** Whether that has to come from a node that is not connected. */
  isAway: () => boolean = () => false;
  /** Whether it has waited for the connected replicas, because a holder left no note. */
  hasCaughtUp = false;
  /** The entries of the note for unsent changes that have arrived now, and the records that have those changes. */
  readonly sent: Unsent[] = [];
  readonly late: Change[] = [];

  /** `shown` has the last record that the folders were seen to show, for each lock, volume and author. */
  constructor(
    readonly host: Host,
    readonly lease: string,
    readonly note: Note,
    readonly shown: Map<string, number>,
    readonly signal: AbortSignal,
  ) {}

  /**
   * Throws `Stalled` if changes do not arrive, or may have been undone. Returns warnings.
   * `checkLost` lets this node's lost holders report their late changes.
   */
  async run(checkLost: () => Promise<void>): Promise<string[]> {
    const mustCatchUp = this.note.caughtUp?.includes(this.host.agreed.member) === false;
    const replicas = replicasOf(this.host);
    for (const replica of replicas) if (!replica.isPaused) await this.#awaitReplica(replica, mustCatchUp);
    await checkLost();
    const undone = await undoneChange(this.host, this.lease, this.note);
    if (undone) throw new Stalled(undone);
    const paused = replicas.filter(({ isPaused }) => isPaused);
    this.hasCaughtUp = mustCatchUp && paused.length === 0;
    return paused.flatMap(({ share, volume }) => {
      const store = this.host.mesh.copyOf(volume)?.store;
      const lacking = this.note.changes.find((one) => one.share === share && !(store && has(store, one)));
      return lacking
        ? [`The volume ${volume} is paused here, and lacks changes of ${this.#nameOf(lacking)}`]
        : [];
    });
  }

  async #awaitReplica({ share, volume }: Replica, mustCatchUp: boolean): Promise<void> {
    const { host, note, signal } = this;
    const changes = note.changes.filter((one) => one.share === share);
    const unsent = note.unsent.filter((one) => one.share === share && one.node !== host.agreed.member);
    const writers = [...new Set([...changes, ...unsent].map((one) => this.#nameOf(one)))];
    if (writers.length === 0 && !(mustCatchUp && host.volumes.volumes.served().includes(volume))) return;
    const all = `the changes of ${writers.join(" and ") || "an earlier holder"}`;

    this.waitsFor = `${all} in the volume ${volume}, which is not open yet: see lux9 mesh status`;
    if (!await this.#until(() => host.mesh.copyOf(volume) !== undefined)) throw new Stalled(this.waitsFor);
    const copy = host.mesh.copyOf(volume)!;

    // A node that has given up its replica sends nothing more, but may have passed its changes on.
    const isGone = ({ node }: Change | Unsent) => !this.#holds(node, share);
    const hasGone = changes.some((one) => isGone(one) && !has(copy.store, one)) || unsent.some(isGone);
    if (mustCatchUp || hasGone) await this.#catchUp(copy, volume);
    for (const change of changes) if (!isGone(change)) await this.#awaitRecords(copy, volume, change);
    for (const one of unsent) if (!isGone(one)) await this.#awaitUnsent(copy, volume, one);

    this.isAway = () => false;

    // The index shows a merge before the tree, and mounts and folders hear of it after that.
    this.waitsFor = `${all} to appear in the volume ${volume}`;
    await copy.store.paused();
    await host.volumes.announced();
    const keyOf = ({ author }: Change) => `${share} ${author} ${this.lease}`;
    const textOf = (place: string) => `${all} to reach ${place}`;
    const trouble = await host.folders.awaitReceived(volume, {
      onWait: (place) => this.waitsFor = textOf(place),
      paths: async () => {
        const found = await changedPaths(copy.store, changes, (change) => this.shown.get(keyOf(change)) ?? 0);
        return { ...found, hasUnknown: found.hasUnknown || mustCatchUp || hasGone || unsent.length > 0 };
      },
    }, signal);
    if (trouble) throw new Stalled(textOf(trouble));
    for (const change of changes) this.shown.set(keyOf(change), lastRecordOf(change));
  }

  async #catchUp(copy: MeshVolume, volume: string): Promise<void> {
    this.waitsFor = `the connected replicas of ${volume}, since an earlier holder's changes are not known`;
    for (;;) {
      const asked = copy.recipients;
      // A node that does not answer counts as away.
      const gap = (await copy.catchUp(this.signal)).find(({ state }) => state === "behind");
      if (gap === undefined) return;
      // The missing changes may be on a node that has disconnected since it was asked, such as a sleeping laptop.
      const there = copy.recipients;
      if (asked.every((node) => there.includes(node))) throw new Stalled(`${this.waitsFor}: ${gapText(gap)}`);
    }
  }

  async #awaitRecords(copy: MeshVolume, volume: string, change: Change): Promise<void> {
    const node = this.#nameOf(change);
    const isHere = () => has(copy.store, change);
    this.waitsFor = `the changes of ${node} in the volume ${volume}`;
    this.isAway = () => !copy.isConnectedTo(change.node);
    if (await this.#until(isHere)) return;
    // A large change takes longer. It is coming if a connected replica has it.
    await copy.catchUp(this.signal);
    if (isHere()) return;
    throw new Stalled(`${this.waitsFor}. See lux9 mesh status, and ${this.#forgetText(node)}`);
  }

  /** The holder could not name these changes, so its node has to confirm that it has no unsent ones. */
  async #awaitUnsent(copy: MeshVolume, volume: string, unsent: Unsent): Promise<void> {
    const { share, node } = unsent;
    const name = this.#nameOf(unsent);
    this.waitsFor = `changes that ${name} has not sent to the volume ${volume}`;
    this.isAway = () => !copy.isConnectedTo(node);
    const isThere = await this.#until(() => copy.recipients.includes(node));
    const gap = isThere && (await copy.catchUp(this.signal)).find((one) => (one.node ?? name) === name);
    if (gap || !copy.isConnectedTo(node)) {
      const reason = gap ? gapText(gap) : `${name} is not connected`;
      throw new Stalled(`${this.waitsFor}: ${reason}. See lux9 status there, and ${this.#forgetText(name)}`);
    }
    if (this.sent.includes(unsent)) return;
    this.sent.push(unsent);
    for (const { author, number } of countsOf(this.host, copy.store, node)) {
      this.late.push({ share, node, author, spans: [[number, number]] });
    }
  }

  /** False if the condition does not come true in time. */
  async #until(holds: () => boolean): Promise<boolean> {
    const clock = realClock(this.signal);
    const endMs = clock.nowMs() + STALL_MS;
    for (let restMs = LOOK_MS.first; !holds(); restMs = Math.min(2 * restMs, LOOK_MS.last)) {
      if (clock.nowMs() > endMs) return false;
      await clock.sleep(restMs);
    }
    return true;
  }

  #holds(node: string, share: string): boolean {
    const { volumes, members } = meshOf(this.host).kept.membership;
    return volumes.get(share)?.holders.has(node) === true && !members.get(node)?.removed;
  }

  #nameOf({ node }: Change | Unsent): string {
    return this.host.agreed.ledger.nameOf(node);
  }

  #forgetText(node: string): string {
    return `if ${node} has lost them, run lux9 rm /agreed/${notePath(this.lease)}`;
  }
}

/** Whether a replica has the records of a change. */
export function has({ index }: VolumeStore, change: Change): boolean {
  const number = index.authors().find(({ author }) => author === change.author)?.number ?? 0;
  return number >= lastRecordOf(change);
}
