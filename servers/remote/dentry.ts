import { Errno, errnoOf, NineError, type Qid, Qt, type RemoteFile, type User } from "../../9p/mod.ts";
import type { Link, LinkConnection } from "./link.ts";

/** Unheld dentries whose fids are kept, so that a path that is used again and again costs no new walk. */
const IDLE_MAX = 256;

/** A fid, and the connection that it belongs to. */
export interface Bound {
  readonly life: LinkConnection;
  readonly file: RemoteFile;
  /** The user whose attach the fid comes from, unless that is the link's own. */
  readonly uname?: string | undefined;
}

/** A name of a remote file, with a fid of it while one is needed. It follows renames that are made through us. */
export class Dentry {
  holds = 0;
  /** The name is gone, or another file has it now: no walk leads here any more, only the fid does. */
  isDetached = false;
  readonly children = new Map<string, Dentry>();
  bound: Bound | undefined;
  /** Requests under way, which may still use a fid that was replaced. */
  requests = 0;
  /** The `Dentries.numbering` in which its qid was learned. */
  numbering = 0;
  readonly #replaced: RemoteFile[] = [];

  constructor(public parent: Dentry | undefined, public name: string, public qid: Qid) {}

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

/** The dentries that are known, each once, and their fids. */
export class Dentries {
  readonly root: Dentry;
  /** Counts the versions of the server. Each may give its files other qids, so the first walk after a change goes by name alone. */
  numbering = 0;
  readonly #idle = new Set<Dentry>();
  #connection: LinkConnection | undefined;

  /** `keepsQid`: the root's own, whatever it is on the other side. */
  constructor(readonly link: Link, qid: Qid, readonly keepsQid = false) {
    this.root = new Dentry(undefined, "/", qid);
  }

  /**
   * A fid of the dentry, on the current connection. After a lost connection it is walked to by its path:
   * ESTALE where another file is there now, or none. So it is when the fid is another user's.
   */
  async bound(dentry: Dentry, signal?: AbortSignal, waitMs?: number, user?: User): Promise<Bound> {
    const connection = await this.link.life(signal, waitMs);
    if (connection !== this.#connection) this.#follow(connection);
    const claim = this.link.claimOf(user);
    const uname = claim?.uname;
    if (dentry.bound?.life === connection && dentry.bound.uname === uname) return dentry.bound;
    // No walk reaches a detached dentry, but its fid on the old connection may still work.
    if (dentry.isDetached && dentry.bound && dentry.bound.uname === uname && !dentry.bound.life.client.end) {
      return dentry.bound;
    }
    const root = claim ? await this.link.rootOf(connection, claim, signal) : connection.root;
    if (dentry === this.root) {
      if (claim) return { life: connection, file: root, uname };
      if (!this.keepsQid) dentry.qid = connection.root.qid;
      return dentry.bound = { life: connection, file: connection.root };
    }
    const names = dentry.path();
    if (!names) throw stale(dentry, "its name was removed");
    const file = await this.#walk(dentry, { life: connection, file: root }, names, signal);
    if (dentry.bound?.life === connection && dentry.bound.uname === uname) {
      // A concurrent request has bound the dentry.
      file.letGo();
      return dentry.bound;
    }
    if (!this.identify(dentry, file.qid)) {
      file.letGo();
      throw stale(dentry, "it was replaced, or the folder or disk that held it is missing there");
    }
    const bound = { life: connection, file, uname };
    dentry.rebind(bound);
    this.#touch(dentry);
    return bound;
  }

  /** Drops the idle fids of a connection when it ends. Each would keep it in memory, with its buffers. */
  #follow(connection: LinkConnection): void {
    this.#connection = connection;
    connection.client.ended.then(() => {
      for (const dentry of this.#idle) if (dentry.bound?.life === connection) dentry.rebind(undefined);
    });
  }

  async #walk(
    dentry: Dentry,
    { life, file: root }: Bound,
    names: string[],
    signal?: AbortSignal,
  ): Promise<RemoteFile> {
    try {
      return await root.walk(names, signal);
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.ENOENT) throw stale(dentry, "no file has its name");
      throw this.link.explain(life, thrown);
    }
  }

  /** The dentry of that name, whose file was just walked to: the one that is known, where it is the same file. */
  arrived(dir: Dentry, name: string, file: RemoteFile, { life, uname }: Bound): Dentry {
    const dentry = this.named(dir, name, file.qid);
    // An old fid may stand for another name of the file by now, or lack what was bound there since.
    dentry.rebind({ life, file, uname });
    return dentry;
  }

  /** The dentry of a name that is known to lead to this file. A new dentry gets its fid when it first needs one. */
  named(dir: Dentry, name: string, qid: Qid): Dentry {
    let dentry = dir.children.get(name);
    if (!dentry || !this.identify(dentry, qid)) {
      if (dentry) this.detach(dentry);
      dentry = new Dentry(dir, name, qid);
      dentry.numbering = this.numbering;
      dir.children.set(name, dentry);
    }
    this.#touch(dentry);
    return dentry;
  }

  /** Whether the file that now has the dentry's name is the dentry's file. If so, the dentry takes its qid. */
  identify(dentry: Dentry, qid: Qid): boolean {
    const isSame = dentry.numbering === this.numbering
      ? dentry.qid.path === qid.path
      : (dentry.qid.type & Qt.DIR) === (qid.type & Qt.DIR);
    if (!isSame) return false;
    dentry.qid = qid;
    dentry.numbering = this.numbering;
    return true;
  }

  hold(dentry: Dentry): void {
    dentry.holds++;
    this.#idle.delete(dentry);
    // It may have been forgotten between the walk and this.
    const { parent } = dentry;
    if (parent && !dentry.isDetached && !parent.children.has(dentry.name)) {
      parent.children.set(dentry.name, dentry);
    }
  }

  drop(dentry: Dentry): void {
    dentry.holds--;
    this.#touch(dentry);
  }

  /** Makes the dentry unreachable by walks. Its holders keep using its fid. */
  detach(dentry: Dentry): void {
    if (dentry.parent?.children.get(dentry.name) === dentry) dentry.parent.children.delete(dentry.name);
    dentry.isDetached = true;
    this.#touch(dentry);
  }

  move(dentry: Dentry, dir: Dentry, name: string): void {
    if (dentry.parent === dir && dentry.name === name) return;
    const onto = dir.children.get(name);
    // rename(2): two names of one file stay as they are.
    if (onto?.qid.path === dentry.qid.path) return;
    if (onto) this.detach(onto);
    dentry.parent!.children.delete(dentry.name);
    // A walk to its old name may have been answered a moment ago.
    dentry.isDetached = false;
    dentry.parent = dir;
    dentry.name = name;
    dir.children.set(name, dentry);
  }

  /** Somebody else has moved a directory, which is `dentry` now. */
  adoptChildren(former: Dentry, dentry: Dentry): void {
    for (const [name, child] of former.children) {
      if (dentry.children.has(name)) this.detach(child);
      else this.move(child, dentry, name);
    }
  }

  /** Moves an unheld dentry to the end of the LRU list, and evicts the oldest. */
  #touch(dentry: Dentry): void {
    if (dentry.holds > 0 || dentry === this.root) return;
    this.#idle.delete(dentry);
    if (dentry.isDetached) return this.#release(dentry);
    this.#idle.add(dentry);
    if (this.#idle.size <= IDLE_MAX) return;
    const [oldest] = this.#idle;
    this.#idle.delete(oldest);
    this.#release(oldest);
  }

  /** Gives the fid back, and forgets the dentry and the ones above it that nobody needs. */
  #release(dentry: Dentry): void {
    if (dentry.bound && !dentry.bound.life.client.end) dentry.bound.file.letGo();
    dentry.bound = undefined;
    for (let at = dentry; at.parent; at = at.parent) {
      if (at.holds > 0 || at.children.size > 0 || at.bound) return;
      if (at.parent.children.get(at.name) !== at) return;
      at.parent.children.delete(at.name);
    }
  }
}

function stale(dentry: Dentry, why: string): NineError {
  return new NineError(
    "ESTALE",
    `${JSON.stringify(dentry.name)} was not found again on the server: ${why}`,
  );
}
