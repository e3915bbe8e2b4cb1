/** A test client that makes random requests of every kind to a volume. */
import { canWrite, Errno, errnoOf, O, Qt, S } from "../../../../9p/mod.ts";
import { call, dentries, type Dentry, file, now, put, rewrite, type Server } from "../../testing/fixture.ts";

type Below = (n: number) => number;
type Handle = ReturnType<Server["open"]> extends infer H ? Awaited<H> : never;

export interface Opened {
  readonly place: Dentry;
  readonly handle: Handle;
}

const NAMES = 7;
const NAMES_MAX = 70;
const OPEN_MAX = 8;
/** The errors that a volume may return for an invalid request. */
const REFUSALS = new Set<number>([
  Errno.EEXIST,
  Errno.ENOTEMPTY,
  Errno.EINVAL,
  Errno.EBUSY,
  Errno.EISDIR,
  Errno.ENOTDIR,
  Errno.ENOENT,
  Errno.ENODATA,
  Errno.EPERM,
  Errno.EOPNOTSUPP,
]);

export class RandomClient {
  readonly opened: Opened[] = [];
  readonly held: Dentry[] = [];

  constructor(readonly server: Server, readonly root: Dentry, readonly below: Below) {}

  act(): void {
    try {
      this.#act();
    } catch (thrown) {
      if (!REFUSALS.has(errnoOf(thrown))) throw thrown;
    }
  }

  /** Writes to a random writable file, if one is open, and returns the text and its dentry. */
  write():
    | { readonly place: Dentry; readonly offset: number; readonly text: string; written: unknown }
    | undefined {
    const { server, below } = this;
    const writable = this.opened.filter(({ handle }) => handle.writes);
    if (writable.length === 0) return undefined;
    const { place, handle } = writable[below(writable.length)];
    const text = `piece ${below(1000)}`;
    const offset = handle.append ? 0 : below(12);
    return { place, offset, text, written: server.write(place, handle, offset, bytes(text), call) };
  }

  end(): void {
    while (this.opened.length > 0) this.#close();
    while (this.held.length > 0) this.server.drop(this.held.shift()!);
  }

  #act(): void {
    const { server, below, root } = this;
    const all = dentries(server, root);
    const dirs = all.filter(({ inode }) => inode.isDirectory);
    const dir = dirs[below(dirs.length)];
    const any = all[below(all.length)];
    const name = `n${below(NAMES)}`;
    if (all.length > NAMES_MAX) return this.#removeAll(any);
    switch (below(20)) {
      case 0:
      case 1:
        now(
          server.make(dir, name, { mode: S.IFDIR | 0o755 | below(2) * S.ISGID, uid: "me" }, call),
        );
        return;
      case 2:
      case 3:
        put(server, dir, name, `text ${below(1000)}`);
        return;
      case 4:
        now(server.remove(any, call));
        return;
      case 5:
        return this.#removeAll(any);
      case 6:
      case 7:
      case 8:
      case 9:
        now(server.rename(any, dir, name, false, call));
        return;
      case 10:
      case 11:
        any.inode.isDirectory || now(server.link(any, dir, name, call));
        return;
      case 12:
        any.inode.contents && rewrite(server, any, `text ${below(1000)}`);
        return;
      case 13:
        return this.#setattr(any);
      case 14: {
        const value = below(3) === 0 ? null : new Uint8Array([below(9)]);
        now(server.setxattr(any, `user.${below(3)}`, value, 0, call));
        return;
      }
      case 15: {
        const link = { mode: S.IFLNK | 0o777, uid: "me", target: `target ${below(9)}` };
        now(server.make(dir, name, below(2) ? link : { mode: S.IFIFO | 0o600, uid: "me" }, call));
        return;
      }
      case 16:
        server.hold(any);
        this.held.push(any);
        if (this.held.length > OPEN_MAX) server.drop(this.held.shift()!);
        return;
      case 17:
        return this.#open(any, dir, name);
      case 18:
        this.write();
        return;
      case 19:
        return this.#close();
    }
  }

  #setattr(any: Dentry): void {
    const { server, below } = this;
    const time = () => ({ sec: below(1e9), nsec: below(1e9) });
    const changes = [
      { mode: below(0o7777) },
      { uid: ["me", "you"][below(2)], gid: ["us", "them"][below(2)] },
      { atime: time(), mtime: time() },
      { flags: below(2) * Qt.APPEND },
      any.inode.contents ? { size: below(20) } : {},
    ];
    now(server.setattr(any, changes[below(changes.length)], undefined, call));
  }

  #open(any: Dentry, dir: Dentry, name: string): void {
    const { server, below, opened } = this;
    if (opened.length > OPEN_MAX) this.#close();
    const flags = [O.RDONLY, O.WRONLY, O.RDWR, O.RDWR | O.APPEND, O.RDWR | O.TRUNC][below(5)];
    if (!any.inode.contents) {
      const { node, handle } = now(server.create(dir, name, file, O.RDWR, call));
      server.hold(node);
      opened.push({ place: node, handle });
      return;
    }
    server.hold(any);
    const handle = now(server.open(any, flags, call));
    opened.push({ place: any, handle });
    if (canWrite(flags)) this.write();
  }

  #close(): void {
    const { server, opened } = this;
    const one = opened.splice(this.below(Math.max(1, opened.length)), 1)[0];
    if (one === undefined) return;
    now(server.close(one.place, one.handle, call));
    server.drop(one.place);
  }

  #removeAll(any: Dentry): void {
    if (any.isRoot) return;
    for (const dentry of dentries(this.server, any).reverse()) now(this.server.remove(dentry, call));
  }
}

function bytes(text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(text);
}
