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
  type Stamp,
  type Stored,
  type Time,
  TOUCHED_KEY,
  type Version,
  type VersionId,
  versionId,
  versionsByRemoval,
} from "../../entries/mod.ts";
import { represents } from "../name_conflicts.ts";
import type { KeyWriter } from "./key_writer.ts";
import type { At, NodeWriter } from "./node_writer.ts";
import { markChosen } from "./overruled_choices.ts";
import type { EdgeRow } from "../rows.ts";

/** The target name of a save by rename, and the saved contents. */
interface SavedAs extends Pick<At, "parent" | "name"> {
  readonly saved: Stored;
}

/**
 * Links, moves and removes names as the shown tree has them: a conflict file counts as a name, and merged
 * directories move and are removed together.
 */
export class NameWriter {
  readonly #keys: KeyWriter;
  readonly #nodes: NodeWriter;
  readonly #newNode: () => NodeId;
  #isPassingOn = false;

  /** `newNode` returns an unused id. */
  constructor(keys: KeyWriter, nodes: NodeWriter, newNode: () => NodeId) {
    this.#keys = keys;
    this.#nodes = nodes;
    this.#newNode = newNode;
  }

  link({ node, parent, name }: At, time: Time): void {
    this.#keys.updateIndexFor(node);
    const revived = this.#keys.index.edges(node).find((row) => !row.version && row.removed && row.alive);
    if (revived) {
      this.#move(revived, { parent: revived.parent, name: revived.shown?.name ?? revived.name }, time);
    }
    const slot = this.#newNode();
    const edge = { name, directory: false, counter: 1, stamp: this.#keys.stamp(), time };
    this.#keys.putEdge(this.#keys.placeFor(parent, name), node, slot, edge);
  }

  unlink(at: At, time: Time): void {
    this.#keys.updateIndexForUnlink(at.node);
    const plain = this.#plainRow(at);
    if (plain) {
      this.#removePlace(plain, time, undefined, [plain]);
      return this.#keys.noteRemoved(at.node);
    }
    this.#keys.updateIndex();
    let row = this.#rowAt(at);
    if (row?.directory && this.#pinDisplaced(time)) row = this.#rowAt(at);
    if (!row) return;
    if (row.version) {
      this.pinRevived(row.parent, time);
      return this.#resolve(at.node, row.version, time);
    }
    this.#pinConflictNames(row, time);
    this.pinRevived(row.parent, time);
    for (const place of this.#placesOf(row)) this.#removePlace(place, time);
    // The edge may be in an alias of the shown directory, whose time must change too.
    if (row.parent !== at.parent) this.touch(at.parent, time);
  }

  rename(at: At, to: { readonly parent: NodeId; readonly name: string }, time: Time): void {
    this.#keys.updateIndex();
    const row = this.#rowAt(at);
    if (!row) return;
    if (row.version) return this.#promoteConflictFile(at.node, row.version, to, time);
    this.#pinConflictNames(row, time);
    this.pinRevived(row.parent, time);
    for (const place of this.#placesOf(row)) this.#move(place, to, time);
    if (to.parent !== at.parent) this.touch(at.parent, time);
  }

  /**
   * Marks the file with this name as chosen, after a conflict was resolved in its favour, and returns the file. Its edge is written
   * again, and so beats a concurrent removal at once. It keeps its counter, so that a concurrent move still wins.
   *
   *     A: rm f.conflict-…, to keep f = "a"
   *     B: mv f.conflict-… f, to keep "b"
   *     Both show: f and f.conflict-…, with "a" and "b"
   */
  confirm({ parent, name }: Pick<At, "parent" | "name">, time: Time): NodeId | undefined {
    this.#keys.updateIndex();
    const { index } = this.#keys;
    const rivals = [parent, ...index.aliases(parent)].flatMap((each) => index.named(each, name))
      .filter(({ alive, version }) => alive && !version);
    const row = rivals.find(({ shown, directory }) => shown?.name === name && !directory);
    if (!row) return undefined;
    markChosen(this.#keys, row.node);
    if (row.removed) this.#move(row, row, time);
    else {
      const facts = this.#keys.factsOf(row.node);
      const edges = facts.places.get(row.slot) ?? [];
      // The new author must not lose a tie that the old one has won.
      const isTied = rivals.length > 1 ||
        edges.some((edge) => edge.doc !== edges[0].doc && edge.counter === row.counter);
      const counter = isTied ? counterAbove(edges) : row.counter;
      this.#rewrite(row, facts, (edge) => ({ ...edge, counter }), time);
    }
    if (row.parent !== parent) this.touch(parent, time);
    return row.node;
  }

  /** Gives a removed file one of its last names back. */
  undoRemoval(node: NodeId, time: Time): void {
    const row = this.#keys.index.edges(node).find(({ version }) => !version);
    if (row) this.#move(row, row, time);
  }

  /** A name that `act` frees goes to the best of its rivals, which would otherwise keep their conflict names. */
  passingOn(act: () => void): void {
    this.#isPassingOn = true;
    try {
      act();
    } finally {
      this.#isPassingOn = false;
    }
  }

  /** The row of a regular file whose only name is `at`; otherwise undefined. */
  onlyName({ node, parent, name }: At): EdgeRow | undefined {
    const { index } = this.#keys;
    if (index.node(node)?.attributes?.kind !== "file") return undefined;
    const [row, ...others] = index.edges(node).filter((edge) => edge.alive && !edge.version);
    return others.length === 0 && row?.shown?.parent === parent && row.shown.name === name ? row : undefined;
  }

  /**
   * Undoes this replica's move of a file without raising the counter, so that another replica's concurrent
   * move still wins. `before` is the edge that won before the move. Does nothing if another replica has moved
   * the file since.
   */
  moveBack({ node, slot }: EdgeRow, before: Candidate, time: Time): void {
    const facts = this.#keys.factsOf(node);
    const candidates = facts.places.get(slot) ?? [];
    const [held] = candidates;
    if (held?.stamp.author !== this.#keys.author || held.removed) return;
    // This replica may have moved the file several times since.
    const since = candidates.filter((edge) =>
      edge.doc !== before.doc &&
      (edge === held || edge.stamp.author === this.#keys.author && edge.counter >= before.counter)
    );
    for (const { doc, attributes } of since) {
      // The creating edge holds the file's attributes. Keep them, as a node without attributes is not shown.
      if (attributes) this.#keys.putAttributes(node, doc, facts.attributes!);
      this.#keys.set(doc, edgeKey(node, slot), undefined, node);
    }
    if (held.doc !== before.doc) this.touch(held.parent, time);
    const { name, counter, parent } = before;
    if (candidates.some((edge) => edge.doc === before.doc)) {
      return this.#rewrite({ node, slot, parent }, facts, (edge) => ({ ...edge, name, counter }), time);
    }
    // The old edge was stale and has been trimmed.
    this.#keys.putEdge(before.doc, node, slot, {
      name,
      directory: false,
      counter,
      stamp: this.#keys.stamp(),
      time,
    });
  }

  /**
   * The row of a file whose removal affects no other name: it has one name, no rival, and a plain parent
   * directory.
   */
  #plainRow({ node, parent, name }: At): EdgeRow | undefined {
    const { rows: index } = this.#keys;
    const [row, ...others] = index.edges(node);
    const isPlain = row !== undefined && others.length === 0 &&
      row.alive && !row.removed && !row.directory && !row.version && !row.conflict &&
      row.parent === parent && row.name === name && row.shown?.parent === parent && row.shown.name === name &&
      index.named(parent, name).every((rival) => rival.node === node || !rival.alive) &&
      this.#keys.isPlainDirectory(parent);
    return isPlain ? row : undefined;
  }

  /** The row that is shown under `at`. If the node is no longer shown there, its closest matching place. */
  #rowAt({ node, parent, name }: At): EdgeRow | undefined {
    const rows = this.#keys.index.edges(node);
    return rows.find(({ shown }) => shown?.parent === parent && shown.name === name) ??
      rows.find((row) => !row.version && row.alive && row.name === name) ??
      rows.find((row) => !row.version && row.alive) ?? rows.find((row) => !row.version);
  }

  /** The place, with the places of its aliases (for a directory) or of its hidden duplicates (for a file). */
  #placesOf(row: EdgeRow): EdgeRow[] {
    if (!row.directory) return [row, ...this.#duplicatesOf(row)];
    const { index } = this.#keys;
    return [
      row,
      ...index.aliases(row.node).flatMap((node) => index.edges(node).filter((edge) => !edge.version)),
    ];
  }

  /** The places of hidden files with the same name that this one represents. */
  #duplicatesOf(place: EdgeRow, rivals = this.#rivalsOf(place)): EdgeRow[] {
    return rivals.filter((row) => isHidden(row) && represents(place, row, (id) => this.#keys.index.node(id)));
  }

  /** All rows that claim the name of a shown place, with its own. */
  #rivalsOf({ shown, name }: EdgeRow): EdgeRow[] {
    if (!shown) return [];
    const { index } = this.#keys;
    return [shown.parent, ...index.aliases(shown.parent)].flatMap((parent) => index.named(parent, name));
  }

  /**
   * Call before changing a file. Its user sees it and its hidden duplicates as one file, so the duplicates
   * are removed, or they would reappear as conflict files. If the file is itself hidden at one name and shown
   * at another, it loses the hidden name. If it is shown nowhere, it keeps its names, and the change causes a
   * conflict. Returns the files that have lost a name to this one, for `confirmIfTaken`.
   */
  removeDuplicates(node: NodeId, time: Time): EdgeRow[] {
    if (this.#keys.created(node)) return [];
    const rows = this.#keys.index.edges(node).filter((row) => row.alive && !row.version && !row.directory);
    const isShown = rows.some(({ shown }) => shown);
    const losers: EdgeRow[] = [];
    for (const row of rows) {
      if (isHidden(row) && isShown) this.#removePlace(row, time);
      const rivals = this.#rivalsOf(row);
      for (const other of this.#duplicatesOf(row, rivals)) {
        if (other.node !== node) this.#removePlace(other, time);
      }
      if (!row.conflict) losers.push(...rivals.filter(({ conflict, version }) => conflict && !version));
    }
    return losers;
  }

  /** Call after writing a file. If it has taken the contents of one of its `losers`, that conflict file is gone, which is a resolution. */
  confirmIfTaken(losers: readonly EdgeRow[], time: Time): void {
    if (losers.length === 0) return;
    this.#keys.updateIndex();
    for (const { node, slot, name, shown } of losers) {
      const isTaken = this.#keys.index.edges(node).some((row) =>
        row.slot === slot && !row.version && (isHidden(row) || row.shown?.name === name)
      );
      if (isTaken && shown) this.confirm({ parent: shown.parent, name }, time);
    }
  }

  /**
   * Removes the temporary file of a save by rename, whose contents `saved` now belong to `to`. The tombstone
   * moves to that name, so a concurrent write revives the file there.
   */
  removeAfterSave(row: EdgeRow, to: At, saved: Stored, time: Time): void {
    this.#pinConflictNames(row, time);
    this.pinRevived(row.parent, time);
    this.#removePlace(row, time, { parent: to.parent, name: to.name, saved });
  }

  /** Removes a place with a tombstone that lists the versions seen here. */
  #removePlace(place: EdgeRow, time: Time, as?: SavedAs, edges = this.#keys.index.edges(place.node)): void {
    const facts = this.#keys.factsOf(place.node);
    const kept = edges.flatMap(({ version }) => version ? [version.stamp] : []);
    const keptIds = new Set(kept.map(versionId));
    const seen = [...facts.versions, ...facts.lost].map(({ stamp }) => stamp)
      .filter((stamp) => !keptIds.has(versionId(stamp)));
    const others = edges.some((other) => other.alive && other.slot !== place.slot);
    if (!others && kept.length > 0) this.#protectConflictFiles(facts, keptIds);
    if (as) this.#moveAndRemove(place, facts, { seen, kept, others, saved: as.saved }, as, time);
    else this.#writeTombstone(place, facts, { seen, kept, others }, time);
    // As in POSIX, losing one of several names changes the file's ctime.
    if (others) this.#nodes.setattr(place.node, {}, time);
  }

  /**
   * A tombstone that lost to a move counts again once the file has no name, and would delete the conflict
   * files that its remover had seen. Those are visible here and must stay, so this takes them out of the
   * tombstone's list.
   */
  #protectConflictFiles({ node, places }: Facts, kept: ReadonlySet<VersionId>): void {
    const isKept = (stamp: Stamp) => kept.has(versionId(stamp));
    for (const [slot, candidates] of places) {
      for (const [doc, edges] of Map.groupBy(candidates, ({ doc }) => doc)) {
        if (!edges.some(({ removed }) => removed && !removed.others && removed.seen.some(isKept))) continue;
        // Keep the newest stamp, which the directory's time comes from.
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
   * Makes the conflict names of a winner's rivals permanent, before the winner gives up its name. Otherwise a
   * loser would take over the free name, and a program that deletes the names of a listing one by one would
   * miss it.
   */
  #pinConflictNames(row: EdgeRow, time: Time): void {
    if (row.conflict || !row.shown || this.#isPassingOn) return;
    for (const rival of this.#keys.index.conflicts(row.shown.parent)) {
      if (rival.version || rival.name !== row.name || !rival.shown) continue;
      const { name } = rival.shown;
      for (const place of this.#placesOf(rival)) this.#move(place, { parent: place.parent, name }, time);
    }
  }

  /**
   * Makes the current places of displaced directories permanent. Otherwise removing a directory could end a
   * cycle, and a displaced directory would move into the removed one and revive it. Returns whether any was
   * displaced.
   */
  #pinDisplaced(time: Time): boolean {
    const { index } = this.#keys;
    const rows = index.displaced().flatMap((node) => index.edges(node).filter((row) => row.displaced));
    for (const row of rows) this.#move(row, { parent: row.parent, name: row.shown?.name ?? row.name }, time);
    this.#keys.updateIndex();
    return rows.length > 0;
  }

  /**
   * Makes a revived directory and its revived ancestors permanent, since a user is working in it. Otherwise
   * it would vanish with its last entry, and `rm -r` would fail to find it.
   */
  pinRevived(directory: NodeId, time: Time): void {
    const revivedEdgeOf = (node: NodeId) =>
      this.#keys.index.edges(node).find((edge) => edge.removed && edge.alive);
    for (let row = revivedEdgeOf(directory); row; row = revivedEdgeOf(row.parent)) this.#move(row, row, time);
  }

  #move(place: EdgeRow, to: { readonly parent: NodeId; readonly name: string }, time: Time): void {
    const facts = this.#keys.factsOf(place.node);
    if (place.removed && place.alive && !place.directory) this.#pinRevivedContents(facts);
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
   * Call before a live edge replaces the tombstone of a revived file. The tombstone's lists are lost with it,
   * so each version's fate is written to an entry of its own.
   */
  #pinRevivedContents(facts: Facts): void {
    const { node, home, versions } = facts;
    if (!home) return;
    const { unseen, kept, gone } = versionsByRemoval(facts);
    for (const { stamp } of gone) {
      this.#keys.put(home, node, "r:" + versionId(stamp), packStamp(this.#keys.stamp(), node));
    }
    for (const version of kept) if (versions.includes(version)) this.#keys.putLost(home, node, version);
    if (unseen.versions.length > 0) return;
    // A losing version becomes the contents. It keeps its stamp, so replicas that do this concurrently agree.
    const [version] = unseen.lost;
    if (version === undefined) return;
    this.#keys.put(home, node, "c", packVersion(version, node));
    this.#keys.set(home, keyOf(node, "l:" + versionId(version.stamp)), undefined, node);
  }

  /**
   * Writes a tombstone that beats the place's other known edges. It keeps the counter if it can, so that a
   * concurrent move wins.
   */
  #writeTombstone(place: EdgeRow, facts: Facts, removed: Removed, time: Time): void {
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

  /**
   * Marks a losing version as resolved, which removes its conflict file on every replica. That file
   * represents all losing versions with the same contents, so they are resolved too.
   */
  #resolve(node: NodeId, version: Version, time: Time): void {
    const id = versionId(version.stamp);
    const row = this.#keys.index.edges(node).find((each) =>
      each.version && versionId(each.version.stamp) === id
    );
    const { home, versions, lost } = this.#keys.factsOf(node);
    const isAlike = (other: Version) => isSameContent(other, version);
    const duplicates = versions[0] && isAlike(versions[0])
      ? lost.filter(isAlike)
      : [...versions, ...lost].filter(isAlike);
    const ids = new Set([id, ...duplicates.map(({ stamp }) => versionId(stamp))]);
    if (home) {
      for (const each of ids) this.#keys.put(home, node, "r:" + each, packStamp(this.#keys.stamp(), node));
    }
    if (row?.shown) this.touch(row.shown.parent, time);
  }

  /** Updates a directory's time after a change of its names that none of its edges records. */
  touch(directory: NodeId, time: Time): void {
    const stamp = this.#keys.lastStamp();
    this.#keys.set(documentOf(directory), TOUCHED_KEY, packTouch({ stamp, time }, directory), directory);
  }

  /** Rewrites a place's edge in the document that holds it, and keeps any attributes in it. */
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

  /** Moving a conflict file turns it into an independent file. */
  #promoteConflictFile(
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

/** Whether a live file is hidden, because another file with its name represents it. */
function isHidden({ alive, shown, directory, version }: EdgeRow): boolean {
  return alive && !shown && !directory && !version;
}

function counterAbove(edges: readonly Candidate[]): number {
  return Math.min(Math.max(...edges.map(({ counter }) => counter)) + 1, COUNTER_MAX);
}
