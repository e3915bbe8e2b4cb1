import { Errno, errnoOf, NineError, type Qid, Qt, type RemoteFile, type User } from "../../9p/mod.ts";
import type { Life, Link } from "./link.ts";

/** Unheld places whose fids are kept, so that a path that is used again and again costs no new walk. */
const IDLE_MAX = 256;

/** A fid, and the connection that it belongs to. */
export interface Bound {
  readonly life: Life;
  readonly file: RemoteFile;
  /** The user whose attach the fid comes from, unless that is the link's own. */
  readonly uname?: string | undefined;
}

/** A name of a remote file, with a fid of it while one is needed. It follows renames that are made through us. */
export class Place {
  holds = 0;
  /** The name is gone, or another file has it now: no walk leads here any more, only the fid does. */
  isDetached = false;
  readonly children = new Map<string, Place>();
  bound: Bound | undefined;
  /** Requests under way, which may still use a fid that was replaced. */
  requests = 0;
  /** The `Places.numbering` in which its qid was learned. */
  numbering = 0;
  readonly #replaced: RemoteFile[] = [];

  constructor(public parent: Place | undefined, public name: string, public qid: Qid) {}

  /** Takes another fid, or none until the next walk. */
  rebind(bound: Bound | undefined): void {
    if (this.bound && !this.bound.life.client.end) this.#replaced.push(this.bound.file);
    this.bound = bound;
    this.clunkReplaced();
  }

  clunkReplaced(): void {
    while (this.requests === 0 && this.#replaced.length > 0) this.#replaced.pop()!.letGo();
  }

  /** For servers whose fids are paths, as diod's: below a renamed directory they would lead to other files. */
  unbindBelow(): void {
    for (const child of this.children.values()) {
      child.rebind(undefined);
      child.unbindBelow();
    }
  }

  /** The names on the way from the root; undefined where none leads here. */
  path(): string[] | undefined {
    if (this.isDetached) return undefined;
    const above = this.parent ? this.parent.path() : [];
    if (above && this.parent) above.push(this.name);
    return above;
  }
}

/** The places that are known, each once, and their fids. */
export class Places {
  readonly root: Place;
  /** Counts the versions of the server. Each may give its files other qids, so the first walk after a change goes by name alone. */
  numbering = 0;
  readonly #idle = new Set<Place>();
  #life: Life | undefined;

  /** `keepsQid`: the root's own, whatever it is on the other side. */
  constructor(readonly link: Link, qid: Qid, readonly keepsQid = false) {
    this.root = new Place(undefined, "/", qid);
  }

  /**
   * A fid of the place, on the current connection. After a lost connection it is walked to by its path:
   * ESTALE where another file is there now, or none. So it is when the fid is another user's.
   */
  async bound(place: Place, signal?: AbortSignal, waitMs?: number, user?: User): Promise<Bound> {
    const life = await this.link.life(signal, waitMs);
    if (life !== this.#life) this.#follow(life);
    const claim = this.link.claimOf(user);
    const uname = claim?.uname;
    if (place.bound?.life === life && place.bound.uname === uname) return place.bound;
    // No walk reaches a detached place, but its fid on the old connection may still work.
    if (place.isDetached && place.bound && place.bound.uname === uname && !place.bound.life.client.end) {
      return place.bound;
    }
    const root = claim ? await this.link.rootOf(life, claim, signal) : life.root;
    if (place === this.root) {
      if (claim) return { life, file: root, uname };
      if (!this.keepsQid) place.qid = life.root.qid;
      return place.bound = { life, file: life.root };
    }
    const names = place.path();
    if (!names) throw stale(place, "its name was removed");
    const file = await this.#walk(place, { life, file: root }, names, signal);
    if (place.bound?.life === life && place.bound.uname === uname) {
      // A concurrent request has bound the place.
      file.letGo();
      return place.bound;
    }
    if (!this.identify(place, file.qid)) {
      file.letGo();
      throw stale(place, "another file has its name");
    }
    const bound = { life, file, uname };
    place.rebind(bound);
    this.#touch(place);
    return bound;
  }

  /** Drops the idle fids of a connection when it ends. Each would keep it in memory, with its buffers. */
  #follow(life: Life): void {
    this.#life = life;
    life.client.ended.then(() => {
      for (const place of this.#idle) if (place.bound?.life === life) place.rebind(undefined);
    });
  }

  async #walk(
    place: Place,
    { life, file: root }: Bound,
    names: string[],
    signal?: AbortSignal,
  ): Promise<RemoteFile> {
    try {
      return await root.walk(names, signal);
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.ENOENT) throw stale(place, "no file has its name");
      throw this.link.explain(life, thrown);
    }
  }

  /** The place of that name, whose file was just walked to: the one that is known, where it is the same file. */
  arrived(dir: Place, name: string, file: RemoteFile, { life, uname }: Bound): Place {
    const place = this.named(dir, name, file.qid);
    // An old fid may stand for another name of the file by now, or lack what was bound there since.
    place.rebind({ life, file, uname });
    return place;
  }

  /** The place of a name that is known to lead to this file. A new place gets its fid when it first needs one. */
  named(dir: Place, name: string, qid: Qid): Place {
    let place = dir.children.get(name);
    if (!place || !this.identify(place, qid)) {
      if (place) this.detach(place);
      place = new Place(dir, name, qid);
      place.numbering = this.numbering;
      dir.children.set(name, place);
    }
    this.#touch(place);
    return place;
  }

  /** Whether the file that now has the place's name is the place's file. If so, the place takes its qid. */
  identify(place: Place, qid: Qid): boolean {
    const isSame = place.numbering === this.numbering
      ? place.qid.path === qid.path
      : (place.qid.type & Qt.DIR) === (qid.type & Qt.DIR);
    if (!isSame) return false;
    place.qid = qid;
    place.numbering = this.numbering;
    return true;
  }

  hold(place: Place): void {
    place.holds++;
    this.#idle.delete(place);
    // It may have been forgotten between the walk and this.
    const { parent } = place;
    if (parent && !place.isDetached && !parent.children.has(place.name)) {
      parent.children.set(place.name, place);
    }
  }

  drop(place: Place): void {
    place.holds--;
    this.#touch(place);
  }

  /** Makes the place unreachable by walks. Its holders keep using its fid. */
  detach(place: Place): void {
    if (place.parent?.children.get(place.name) === place) place.parent.children.delete(place.name);
    place.isDetached = true;
    this.#touch(place);
  }

  move(place: Place, dir: Place, name: string): void {
    if (place.parent === dir && place.name === name) return;
    const onto = dir.children.get(name);
    // rename(2): two names of one file stay as they are.
    if (onto?.qid.path === place.qid.path) return;
    if (onto) this.detach(onto);
    place.parent!.children.delete(place.name);
    // A walk to its old name may have been answered a moment ago.
    place.isDetached = false;
    place.parent = dir;
    place.name = name;
    dir.children.set(name, place);
  }

  /** Somebody else has moved a directory, which is `place` now. */
  adoptChildren(former: Place, place: Place): void {
    for (const [name, child] of former.children) {
      if (place.children.has(name)) this.detach(child);
      else this.move(child, place, name);
    }
  }

  /** Moves an unheld place to the end of the LRU list, and evicts the oldest. */
  #touch(place: Place): void {
    if (place.holds > 0 || place === this.root) return;
    this.#idle.delete(place);
    if (place.isDetached) return this.#release(place);
    this.#idle.add(place);
    if (this.#idle.size <= IDLE_MAX) return;
    const [oldest] = this.#idle;
    this.#idle.delete(oldest);
    this.#release(oldest);
  }

  /** Gives the fid back, and forgets the place and the ones above it that nobody needs. */
  #release(place: Place): void {
    if (place.bound && !place.bound.life.client.end) place.bound.file.letGo();
    place.bound = undefined;
    for (let at = place; at.parent; at = at.parent) {
      if (at.holds > 0 || at.children.size > 0 || at.bound) return;
      if (at.parent.children.get(at.name) !== at) return;
      at.parent.children.delete(at.name);
    }
  }
}

function stale(place: Place, why: string): NineError {
  return new NineError(
    "ESTALE",
    `${JSON.stringify(place.name)} was not found again on the server: ${why}`,
  );
}
