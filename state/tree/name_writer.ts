import {
  type Candidate,
  compareStamps,
  COUNTER_MAX,
  documentOf,
  type Edge,
  edgeKey,
  type Facts,
  isSameContent,
  keyOf,
  mergeAttributes,
  type NodeId,
  packStamp,
  packTouch,
  packVersion,
  type Removed,
  seenIn,
  type Stamp,
  type Stored,
  type Time,
  TOUCHED_KEY,
  type Version,
  type VersionId,
  versionId,
} from "../entries/mod.ts";
import { standsFor } from "./contention.ts";
import type { KeyWriter } from "./key_writer.ts";
import type { At, NodeWriter } from "./node_writer.ts";
import type { EdgeRow } from "./rows.ts";

/** A name under which something is saved, and what. */
interface SavedAs extends Pick<At, "parent" | "name"> {
  readonly saved: Stored;
}

/** Gives, moves and takes names of nodes, as they are shown: conflict files are names as well, and directories that are shown as one go together. */
export class NameWriter {
  readonly #keys: KeyWriter;
  readonly #nodes: NodeWriter;
  readonly #newNode: () => NodeId;

  /** `newNode`: an id that was never used. */
  constructor(keys: KeyWriter, nodes: NodeWriter, newNode: () => NodeId) {
    this.#keys = keys;
    this.#nodes = nodes;
    this.#newNode = newNode;
  }

  link({ node, parent, name }: At, time: Time): void {
    this.#keys.settleNode(node);
    const back = this.#keys.index.edges(node).find((row) => !row.version && row.removed && row.alive);
    if (back) this.#move(back, { parent: back.parent, name: back.shown?.name ?? back.name }, time);
    const slot = this.#newNode();
    const edge = { name, directory: false, counter: 1, stamp: this.#keys.stamp(), time };
    this.#keys.putEdge(this.#keys.placeFor(parent, name), node, slot, edge);
  }

  unlink(at: At, time: Time): void {
    this.#keys.settleButRemovals(at.node);
    const plain = this.#plainRow(at);
    if (plain) {
      this.#take(plain, time, undefined, [plain]);
      return this.#keys.noteRemoved(at.node);
    }
    this.#keys.settle();
    let row = this.#rowAt(at);
    if (row?.directory && this.#settleDisplaced(time)) row = this.#rowAt(at);
    if (!row) return;
    if (row.version) {
      this.confirm(row.parent, time);
      return this.#resolve(at.node, row.version, time);
    }
    this.#settleRivals(row, time);
    this.confirm(row.parent, time);
    for (const place of this.#placesOf(row)) this.#take(place, time);
    // Its own edge may be in another directory that is shown as one with it.
    if (row.parent !== at.parent) this.touch(at.parent, time);
  }

  rename(at: At, to: { readonly parent: NodeId; readonly name: string }, time: Time): void {
    this.#keys.settle();
    const row = this.#rowAt(at);
    if (!row) return;
    if (row.version) return this.#adopt(at.node, row.version, to, time);
    this.#settleRivals(row, time);
    this.confirm(row.parent, time);
    for (const place of this.#placesOf(row)) this.#move(place, to, time);
    if (to.parent !== at.parent) this.touch(at.parent, time);
  }

  /** The row of a file that has this name and no other. */
  onlyName({ node, parent, name }: At): EdgeRow | undefined {
    const { index } = this.#keys;
    if (index.node(node)?.attributes?.kind !== "file") return undefined;
    const [row, ...others] = index.edges(node).filter((edge) => edge.alive && !edge.version);
    return others.length === 0 && row?.shown?.parent === parent && row.shown.name === name ? row : undefined;
  }

  /**
   * Takes back a move of a file by this copy, as if it had not been: a move by another copy that did not know of it holds. `before`: the edge that held then. Where another copy has moved the file since, it
   * stays there.
   */
  moveBack({ node, slot }: EdgeRow, before: Candidate, time: Time): void {
    const facts = this.#keys.factsOf(node);
    const candidates = facts.places.get(slot) ?? [];
    const [held] = candidates;
    if (held?.stamp.author !== this.#keys.author || held.removed) return;
    // It may have been moved several times since.
    const since = candidates.filter((edge) =>
      edge.doc !== before.doc &&
      (edge === held || edge.stamp.author === this.#keys.author && edge.counter >= before.counter)
    );
    for (const { doc, attributes } of since) {
      // The edge that the file was made with has its attributes, and without these there is no file.
      if (attributes) this.#keys.putAttributes(node, doc, facts.attributes!);
      this.#keys.set(doc, edgeKey(node, slot), undefined, node);
    }
    if (held.doc !== before.doc) this.touch(held.parent, time);
    const { name, counter, parent } = before;
    if (candidates.some((edge) => edge.doc === before.doc)) {
      return this.#rewrite({ node, slot, parent }, facts, (edge) => ({ ...edge, name, counter }), time);
    }
    // The old edge showed nothing any more, and was trimmed.
    this.#keys.putEdge(before.doc, node, slot, {
      name,
      directory: false,
      counter,
      stamp: this.#keys.stamp(),
      time,
    });
  }

  /** The row of a file whose removal changes no other name: it has one name, no rival, and is in a directory like any other. */
  #plainRow({ node, parent, name }: At): EdgeRow | undefined {
    const { index } = this.#keys;
    const [row, ...others] = index.edges(node);
    const isPlain = row !== undefined && others.length === 0 &&
      row.alive && !row.removed && !row.directory && !row.version && !row.conflict &&
      row.parent === parent && row.name === name && row.shown?.parent === parent && row.shown.name === name &&
      index.named(parent, name).every((rival) => rival.node === node || !rival.alive) &&
      this.#keys.isPlainDirectory(parent);
    return isPlain ? row : undefined;
  }

  /** The row that a name is shown by; for one that is no longer shown so, a place of the node that comes nearest. */
  #rowAt({ node, parent, name }: At): EdgeRow | undefined {
    const rows = this.#keys.index.edges(node);
    return rows.find(({ shown }) => shown?.parent === parent && shown.name === name) ??
      rows.find((row) => !row.version && row.alive && row.name === name) ??
      rows.find((row) => !row.version && row.alive) ?? rows.find((row) => !row.version);
  }

  /** A place, and those of all directories that are shown as one with it, or of files that it stands for. */
  #placesOf(row: EdgeRow): EdgeRow[] {
    if (!row.directory) return [row, ...this.#alike(row)];
    const { index } = this.#keys;
    return [
      row,
      ...index.aliases(row.node).flatMap((node) => index.edges(node).filter((edge) => !edge.version)),
    ];
  }

  /** Places of files that have the same name and are not shown, as they are like this one. */
  #alike(place: EdgeRow): EdgeRow[] {
    const { shown, name } = place;
    if (!shown) return [];
    const { index } = this.#keys;
    return [shown.parent, ...index.aliases(shown.parent)].flatMap((parent) => index.named(parent, name))
      .filter((row) => isHidden(row) && standsFor(place, row, (id) => index.node(id)));
  }

  /**
   * A file is about to become another one than those of its name that it stands for, or that stand for it: they were one to whoever does that, and go. Of a file that has no other name nothing does: it becomes a
   * conflict file.
   */
  separate(node: NodeId, time: Time): void {
    if (this.#keys.made(node)) return;
    const rows = this.#keys.index.edges(node).filter((row) => row.alive && !row.version && !row.directory);
    const isShown = rows.some(({ shown }) => shown);
    for (const row of rows) {
      if (isHidden(row) && isShown) this.#take(row, time);
      for (const other of this.#alike(row)) if (other.node !== node) this.#take(other, time);
    }
  }

  /** Removes a file whose contents, `saved`, are those of the file `to` from now on. What another copy writes to it without knowing that is to be found there. */
  giveUp(row: EdgeRow, to: At, saved: Stored, time: Time): void {
    this.#settleRivals(row, time);
    this.confirm(row.parent, time);
    this.#take(row, time, { parent: to.parent, name: to.name, saved });
  }

  /** Removes a place of a node, and tells what was seen of that. */
  #take(place: EdgeRow, time: Time, as?: SavedAs, edges = this.#keys.index.edges(place.node)): void {
    const facts = this.#keys.factsOf(place.node);
    const kept = edges.flatMap(({ version }) => version ? [version.stamp] : []);
    const keptIds = new Set(kept.map(versionId));
    const seen = [...facts.versions, ...facts.lost].map(({ stamp }) => stamp)
      .filter((stamp) => !keptIds.has(versionId(stamp)));
    const others = edges.some((other) => other.alive && other.slot !== place.slot);
    if (!others && kept.length > 0) this.#spare(facts, keptIds);
    if (as) this.#moveAndRemove(place, facts, { seen, kept, others, saved: as.saved }, as, time);
    else this.#remove(place, facts, { seen, kept, others }, time);
    // As in POSIX, it is a change of the file that it has one name less.
    if (others) this.#nodes.setattr(place.node, {}, time);
  }

  /**
   * A removal that lost against a move counts again once the file has no name, and would take along conflict files that its remover had seen. They are shown here, so it tells of them no more.
   */
  #spare({ node, places }: Facts, kept: ReadonlySet<VersionId>): void {
    const isKept = (stamp: Stamp) => kept.has(versionId(stamp));
    for (const [slot, candidates] of places) {
      for (const [doc, edges] of Map.groupBy(candidates, ({ doc }) => doc)) {
        if (!edges.some(({ removed }) => removed && !removed.others && removed.seen.some(isKept))) continue;
        // The directory's time is that of the newest.
        const { stamp, time } = edges.reduce((a, b) => compareStamps(a.stamp, b.stamp) >= 0 ? a : b);
        const attributes = mergeAttributes(edges.flatMap((edge) => edge.attributes ?? []));
        const [first] = edges;
        const removed = first.removed &&
          { ...first.removed, seen: first.removed.seen.filter((seen) => !isKept(seen)) };
        this.#keys.putEdge(doc, node, slot, { ...first, stamp, time, attributes, removed });
      }
    }
  }

  /**
   * A name that becomes free would go to a file that lost it, and whoever is deleting one after the other what a listing told would miss it there. So losers get
   * the names that they are shown under for their own.
   */
  #settleRivals(row: EdgeRow, time: Time): void {
    if (row.conflict || !row.shown) return;
    for (const rival of this.#keys.index.conflicts(row.shown.parent)) {
      if (rival.version || rival.name !== row.name || !rival.shown) continue;
      const { name } = rival.shown;
      for (const place of this.#placesOf(rival)) this.#move(place, { parent: place.parent, name }, time);
    }
  }

  /**
   * A directory that is somewhere else than it was moved to, so that none is in itself, would go there when one of those that it would be in is removed, and bring that back. So it is
   * moved to where it is. Whether there were any.
   */
  #settleDisplaced(time: Time): boolean {
    const { index } = this.#keys;
    const rows = index.displaced().flatMap((node) => index.edges(node).filter((row) => row.displaced));
    for (const row of rows) this.#move(row, { parent: row.parent, name: row.shown?.name ?? row.name }, time);
    this.#keys.settle();
    return rows.length > 0;
  }

  /**
   * A directory that was removed elsewhere and is back for what is in it would go, by itself, with the last of that, and `rm -r` would miss it. Whoever works in it has
   * it back for good.
   */
  confirm(directory: NodeId, time: Time): void {
    const backAt = (node: NodeId) => this.#keys.index.edges(node).find((edge) => edge.removed && edge.alive);
    for (let row = backAt(directory); row; row = backAt(row.parent)) this.#move(row, row, time);
  }

  #move(place: EdgeRow, to: { readonly parent: NodeId; readonly name: string }, time: Time): void {
    const facts = this.#keys.factsOf(place.node);
    if (place.removed && place.alive && !place.directory) this.#keep(facts);
    const candidates = facts.places.get(place.slot) ?? [];
    const counter = counterAbove(candidates);
    const there = candidates.find((edge) => edge.parent === to.parent);
    const moved = (edge: Edge): Edge => ({ ...edge, name: to.name, counter, removed: undefined });
    if (there) return this.#rewrite({ ...place, parent: to.parent }, facts, moved, time);
    const { directory } = place;
    const edge = { name: to.name, directory, counter, stamp: this.#keys.stamp(), time };
    this.#keys.putEdge(this.#keys.placeFor(to.parent, to.name), place.node, place.slot, edge);
  }

  /**
   * A file that was removed elsewhere and is back for what was not seen is to have a name that nobody removed. That tells no more what was seen of it, so it is told for
   * each of the contents.
   */
  #keep(facts: Facts): void {
    const { node, home, versions } = facts;
    if (!home) return;
    const { unseen, kept, gone } = seenIn(facts);
    for (const { stamp } of gone) {
      this.#keys.put(home, node, "r:" + versionId(stamp), packStamp(this.#keys.stamp(), node));
    }
    for (const version of kept) if (versions.includes(version)) this.#keys.putLost(home, node, version);
    if (unseen.versions.length > 0) return;
    // One that had lost is the contents now. It is the same version still, so that copies that do this apart agree.
    const [version] = unseen.lost;
    if (version === undefined) return;
    this.#keys.put(home, node, "c", packVersion(version, node));
    this.#keys.set(home, keyOf(node, "l:" + versionId(version.stamp)), undefined, node);
  }

  /** Whatever other edges the place has, this is the one that holds. */
  #remove(place: EdgeRow, facts: Facts, removed: Removed, time: Time): void {
    const candidates = facts.places.get(place.slot) ?? [];
    const held = candidates.find((edge) => edge.parent === place.parent);
    const isHighest = candidates.every((edge) => edge.doc === held?.doc || edge.counter < held!.counter);
    const counter = isHighest ? held!.counter : counterAbove(candidates);
    this.#rewrite(place, facts, (edge) => ({ ...edge, counter, removed }), time);
  }

  #moveAndRemove(place: EdgeRow, facts: Facts, removed: Removed, to: SavedAs, time: Time): void {
    const { node, slot, parent, directory } = place;
    const candidates = facts.places.get(slot) ?? [];
    const counter = counterAbove(candidates);
    const { name } = to;
    if (candidates.some((edge) => edge.parent === to.parent)) {
      const changed = (edge: Edge): Edge => ({ ...edge, name, counter, removed });
      this.#rewrite({ node, slot, parent: to.parent }, facts, changed, time);
    } else {
      const edge = { name, directory, counter, stamp: this.#keys.stamp(), time, removed };
      this.#keys.putEdge(this.#keys.placeFor(to.parent, name), node, slot, edge);
    }
    if (parent !== to.parent) this.touch(parent, time);
  }

  /** Marks a losing version as resolved, everywhere: its conflict file goes, which stands for all with the same contents. */
  #resolve(node: NodeId, version: Version, time: Time): void {
    const id = versionId(version.stamp);
    const row = this.#keys.index.edges(node).find((each) =>
      each.version && versionId(each.version.stamp) === id
    );
    const { home, versions, lost } = this.#keys.factsOf(node);
    const isAlike = (other: Version) => isSameContent(other, version);
    const alike = versions[0] && isAlike(versions[0])
      ? lost.filter(isAlike)
      : [...versions, ...lost].filter(isAlike);
    const ids = new Set([id, ...alike.map(({ stamp }) => versionId(stamp))]);
    if (home) {
      for (const each of ids) this.#keys.put(home, node, "r:" + each, packStamp(this.#keys.stamp(), node));
    }
    if (row?.shown) this.touch(row.shown.parent, time);
  }

  /** A name went from a directory by what was just set, and no edge of the directory tells. */
  touch(directory: NodeId, time: Time): void {
    const stamp = this.#keys.lastStamp();
    this.#keys.set(documentOf(directory), TOUCHED_KEY, packTouch({ stamp, time }, directory), directory);
  }

  /** Sets the edge of a place again in the document that it is in, with the attributes that it may hold. */
  #rewrite(
    { node, slot, parent }: Pick<EdgeRow, "node" | "slot" | "parent">,
    facts: Facts,
    change: (edge: Edge) => Edge,
    time: Time,
  ): void {
    const candidates = (facts.places.get(slot) ?? []).filter((edge) => edge.parent === parent);
    const held: Candidate | undefined = candidates[0];
    if (!held) return;
    const attributes = mergeAttributes(
      candidates.flatMap((edge) => edge.doc === held.doc && edge.attributes ? [edge.attributes] : []),
    );
    this.#keys.putEdge(
      held.doc,
      node,
      slot,
      change({ ...held, stamp: this.#keys.stamp(), time, attributes }),
    );
  }

  /** A conflict file that is moved is a file of its own from then on. */
  #adopt(
    node: NodeId,
    version: Version,
    to: { readonly parent: NodeId; readonly name: string },
    time: Time,
  ): void {
    const { attributes } = this.#keys.factsOf(node);
    if (!attributes) return;
    const { mtime } = version;
    this.#nodes.create({ node: this.#newNode(), ...to }, { ...attributes, mtime, ctime: time }, version);
    this.#resolve(node, version, time);
  }
}

/** Another file of its name, which is like it, stands for it. */
function isHidden({ alive, shown, directory, version }: EdgeRow): boolean {
  return alive && !shown && !directory && !version;
}

function counterAbove(edges: readonly Candidate[]): number {
  return Math.min(Math.max(...edges.map(({ counter }) => counter)) + 1, COUNTER_MAX);
}
