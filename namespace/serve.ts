import {
  type Call,
  canWrite,
  type Created,
  type Creation,
  type Entry,
  type FileServer,
  IDENTITY_XATTR,
  type Later,
  MESSAGES_XATTR,
  NineError,
  O,
  plainStatfs,
  then,
  type U64,
  WATCHED_XATTR,
} from "../9p/mod.ts";
import { mayTakeMessages } from "../9p/client_only.ts";
import type { BorrowGate, Use } from "./borrow_gate.ts";
import { afterwards, type Events } from "./events.ts";
import type { Guard } from "./guard.ts";
import { closeDraft, storeDraft } from "./held_drafts.ts";
import { type Part, UnionListing } from "./union_listing.ts";
import { passing } from "./members.ts";
import type { Backing, Node } from "./node.ts";
import { Want } from "./permission.ts";
import type { Point } from "./point.ts";
import type { Sight } from "./sight.ts";
import { namesOf, type Tree } from "./tree.ts";
import { ChangeReports } from "./change_reports.ts";
import { attempt } from "../lib/async/later.ts";

/** An open file or directory, with the handles of its backing servers. */
export interface Handle {
  readonly parts: readonly Part[];
  readonly writes: boolean;
  readonly union: UnionListing | undefined;
  /** When the first write since the last event happened, in ms; undefined if there was none. */
  dirtySince: number | undefined;
}

/** The tree as a file server: each operation passes the guard, goes to the server behind it, and is reported as an event. */
export function serve(
  tree: Tree,
  guard: Guard,
  gate: BorrowGate,
  sight: Sight,
  events: Events,
): FileServer<Node, Handle> {
  const reports = new ChangeReports(tree, sight, events);

  /** An aname is a path, and each step of it needs what a walk needs (rule R11). */
  async function attach(aname: string, call: Call): Promise<Node> {
    if (!aname.startsWith("/")) {
      throw new NineError(
        "ENOENT",
        `No tree ${JSON.stringify(aname)} is exported: an aname is an absolute path`,
      );
    }
    let node = tree.root.node;
    for (const name of namesOf(aname)) {
      if (name === "..") {
        await passing(tree.members(node), (member) => guard.walk(member, call));
        node = tree.parent(node);
      } else node = await walk(node, name, call);
    }
    guard.checkRules(node, "attach", call);
    return node;
  }

  function walk(dir: Node, name: string, call: Call): Later<Node> {
    return tree.walk(dir, name, call, (member) => guard.walk(member, call));
  }

  /** The member that a new name is about to be made in. */
  function creatable(member: Node): Backing {
    const { point } = member;
    if (point && point.members.length > 0) {
      throw new NineError(
        "EROFS",
        point.path === "/"
          ? "The root of the tree stores no files: use a folder that lux9 volume ls lists, or add one with lux9 serve"
          : `No member of the union ${point.path} accepts new files: add one with lux9 bind --after --create`,
      );
    }
    return tree.file(member, undefined);
  }

  /** Throws where the node is a place that something is mounted on or below. */
  function notPoint(node: Node, what: string): Backing {
    if (node.point) {
      throw new NineError(
        "EBUSY",
        `Something is mounted at or below ${tree.path(node)}: unmount it to ${what} it`,
      );
    }
    return node as Backing;
  }

  /** Opens members of a point, one after the other: all of them or none. Open members survive an unmount. */
  function openAll(point: Point, members: readonly Node[], flags: number, call: Call): Later<Handle> {
    const parts: Part[] = [];
    const from = (i: number): Later<Handle> => {
      if (i === members.length) return handleOf(parts, flags, call, new UnionListing(point, parts));
      const backing = members[i] as Backing;
      return attempt(() => open(backing, flags, call), (handle) => {
        parts.push({ backing, handle });
        backing.mount.server.hold?.(backing.inner);
        return from(i + 1);
      }, (thrown) =>
        then(closeAll(parts, true, call), () => {
          throw thrown;
        }));
    };
    return from(0);
  }

  function closeAll(parts: readonly Part[], areHeld: boolean, call: Call): Later<void> {
    let later: Promise<void> | undefined;
    for (const { backing: { mount, inner }, handle } of parts) {
      const closed = mount.server.close?.(inner, handle, call);
      if (areHeld) mount.server.drop?.(inner);
      if (closed instanceof Promise) later = later ? Promise.all([later, closed]).then(() => {}) : closed;
    }
    return later;
  }

  function open(file: Backing, flags: number, call: Call): Later<unknown> {
    const { mount, inner } = file;
    if (!gate.borrows && !(flags & O.TRUNC)) return mount.server.open?.(inner, flags, call);
    const kind = canWrite(flags) || flags & O.TRUNC ? "write" : "read";
    const use: Use = { kind, file, isNonblocking: (flags & O.NONBLOCK) !== 0 };
    const act = () => mount.server.open?.(inner, flags, call);
    // Only truncation changes the file. No borrow must wait for the open of a fifo.
    return flags & O.TRUNC ? gate.change(use, call, act) : gate.borrows!.wait(use, call)?.(act) ?? act();
  }

  function handleOf(parts: readonly Part[], flags: number, call: Call, union?: UnionListing): Handle {
    const handle = { parts, writes: canWrite(flags), union, dirtySince: undefined };
    gate.borrows?.opened(handle, call);
    return handle;
  }

  /** Changes the contents or attributes of a file, when no borrow is in the way. */
  function changeFile<T>(
    file: Backing,
    handle: Handle | undefined,
    call: Call,
    act: () => Later<T>,
  ): Later<T> {
    return gate.change({ kind: "write", file, handle }, call, act);
  }

  /** The same for a new name in a directory. */
  function addName<T>({ mount, inner }: Backing, name: string, call: Call, act: () => Later<T>): Later<T> {
    return gate.change({ kind: "write", places: [{ mount, inner, name }] }, call, act);
  }

  function write(
    node: Node,
    file: Backing,
    handle: Handle,
    offset: number,
    data: Uint8Array,
    call: Call,
  ): Later<number> {
    const written = file.mount.server.write!(file.inner, part(handle), offset, data, call);
    if (written instanceof Promise) gate.begun({ kind: "write", file }, written);
    if (events.isWatched) reports.wrote(node, handle, call);
    return events.isCached ? afterwards(written, () => reports.invalidate(node, undefined, call)) : written;
  }

  function list(
    dir: Backing,
    handle: Handle,
    cookie: U64,
    max: number,
    withAttr: boolean,
    call: Call,
  ): Later<Entry[]> {
    const { mount, inner } = dir;
    if (handle.union) return handle.union.list(cookie, max, withAttr, call);
    if (!mount.server.list) throw new NineError("EOPNOTSUPP", "The file server cannot list directories");
    return then(
      mount.server.list(inner, part(handle), cookie, max, withAttr, call),
      (entries) =>
        entries.map(({ name, qid: foreign, cookie, mode, attr }) => {
          const qid = mount.source.qid(foreign);
          return { name, qid, cookie, mode, attr: attr && { ...attr, qid } };
        }),
    );
  }

  function renamed(
    node: Node,
    dir: Node,
    target: Node | undefined,
    name: string,
    noReplace: boolean,
    call: Call,
  ): Later<void> {
    const { mount, inner } = notPoint(node, "rename");
    if (!target) {
      throw new NineError(
        "EXDEV",
        `${tree.path(node)} and ${tree.path(dir)} are on different servers: copy instead`,
      );
    }
    if (dir.point?.children.has(name)) {
      throw new NineError("EBUSY", `Something is mounted at or below ${name} in ${tree.path(dir)}`);
    }
    if (!mount.server.rename) throw new NineError("EROFS", "The file server cannot rename files");
    const places = [{ mount, inner }, { mount: target.mount!, inner: target.inner!, name }];
    return gate.change({ kind: "move", places }, call, () => {
      const from = events.isWatched ? { dir: tree.holder(node), path: tree.path(node) } : undefined;
      return afterwards(
        mount.server.rename!(inner, target.inner!, name, noReplace, call),
        () => from && reports.tellRename(from, target, name, call),
      );
    });
  }

  /** A rename must replace the file that a union shows, or the new one would lie hidden behind it. */
  function memberForRename(node: Node, dir: Node, name: string, call: Call): Later<Node | undefined> {
    const member = tree.memberFor(node, dir);
    return then(memberHiding(dir, member, name, call), (hiding) => {
      if (!hiding || hiding.mount!.source === node.mount!.source) return hiding ?? member;
      throw new NineError(
        "EXDEV",
        `${tree.path(dir, name)} is on another server of the union: write to it, or remove it first`,
      );
    });
  }

  function memberHiding(
    dir: Node,
    member: Node | undefined,
    name: string,
    call: Call,
  ): Later<Node | undefined> {
    return dir.point && member && tree.memberHiding(dir, member, name, call, (one) => guard.walk(one, call));
  }

  /** Checks that the name may be made in that member, and returns the guard's version of `wanted`. */
  function checkNew(dir: Node, member: Node, name: string, wanted: Creation, call: Call): Later<Creation> {
    return then(
      guard.create(member, name, wanted, call),
      (allowed) => then(checkFree(dir, member, name, call), () => allowed),
    );
  }

  /** A name that is mounted or in an earlier member is there, whatever `member` says. */
  function checkFree(dir: Node, member: Node | undefined, name: string, call: Call): Later<void> {
    if (dir.point?.children.has(name)) {
      throw new NineError("EEXIST", `Something is mounted at ${name} in ${tree.path(dir)}`);
    }
    return then(memberHiding(dir, member, name, call), (hiding) => {
      if (hiding) {
        throw new NineError("EEXIST", `An earlier member of the union ${tree.path(dir)} has ${name}`);
      }
    });
  }

  /** The node whose permissions apply to operations on this handle. */
  function openedNode(node: Node, handle: Handle | undefined): Node {
    const opened = handle && tree.backing(node, handle);
    return opened ? opened.mount.node(opened.inner) : node;
  }

  const part = (handle: Handle | undefined) => handle?.parts[0]?.handle;
  return {
    attach: (aname, call) => attach(aname === "" ? "/" : aname, call),
    qid: (node) => tree.qid(node),
    name: (node) => tree.name(node),
    parent: (node) => tree.parent(node),
    walk,
    hold: (node) => node.point ? undefined : node.mount!.server.hold?.(node.inner!),
    drop: (node) => node.point ? undefined : node.mount!.server.drop?.(node.inner!),
    getattr: (node, handle, call) => tree.getattr(node, handle, call),

    setattr: (node, wanted, handle, call) =>
      then(guard.setattr(openedNode(node, handle), wanted, handle?.writes ?? false, call), (change) => {
        const file = tree.file(node, handle);
        const { mount, inner } = file;
        if (!mount.server.setattr) throw new NineError("EROFS", "The file server cannot change attributes");
        return afterwards(
          changeFile(file, handle, call, () => mount.server.setattr!(inner, change, part(handle), call)),
          () => reports.tell("setattr", node, undefined, call),
        );
      }),

    open: (node, flags, call) => {
      const { point } = node;
      const opened = point
        ? then(
          passing(tree.members(node), (member) => guard.open(member, flags, call)),
          (members) => openAll(point, members.filter(({ mount }) => mount), flags, call),
        )
        : then(
          guard.open(node, flags, call),
          () =>
            then(
              open(node as Backing, flags, call),
              (handle) => handleOf([{ backing: node as Backing, handle }], flags, call),
            ),
        );
      // Truncation counts as a write.
      if ((flags & O.TRUNC) === 0 || !events.isWatched) return opened;
      return then(opened, (handle) => {
        handle.dirtySince = performance.now();
        reports.invalidate(node, undefined, call);
        return handle;
      });
    },

    holderOfNew: (dir) => tree.memberForNew(dir),

    create: (dir, name, wanted, flags, call) => {
      const member = tree.memberForNew(dir);
      return then(checkNew(dir, member, name, wanted, call), (what): Later<Created<Node, Handle>> => {
        const { mount, inner } = creatable(member);
        if (!mount.server.create) throw new NineError("EROFS", "The file server cannot make files");
        const creating = addName(
          { mount, inner },
          name,
          call,
          () => mount.server.create!(inner, name, what, flags, call),
        );
        return afterwards(
          then(creating, ({ node, handle }) => {
            const made = mount.node(node);
            return {
              node: made,
              handle: handleOf([{ backing: made as Backing, handle }], flags, call),
            };
          }),
          () => reports.tell("create", member, name, call),
        );
      });
    },

    make: (dir, name, wanted, call) => {
      const member = tree.memberForNew(dir);
      return then(checkNew(dir, member, name, wanted, call), (what): Later<Node> => {
        const { mount, inner } = creatable(member);
        if (!mount.server.make) {
          throw new NineError("EROFS", "The file server cannot make files of this type");
        }
        const making = addName(
          { mount, inner },
          name,
          call,
          () => mount.server.make!(inner, name, what, call),
        );
        return afterwards(
          then(making, (made) => mount.node(made)),
          () => reports.tell("create", member, name, call),
        );
      });
    },

    close: (node, handle, call) => {
      if (handle.dirtySince !== undefined) reports.tell("write", node, undefined, call);
      const close = (call: Call) => closeAll(handle.parts, handle.union !== undefined, call);
      const file = handle.writes && handle.parts[0]?.backing;
      return file ? closeDraft(gate, file, handle, call, close) : close(call);
    },

    // A new deny holds at once, also for files that are open.
    read: (node, handle, offset, into, call) => {
      guard.checkRules(node, "read", call);
      const file = tree.file(node, handle);
      const { mount, inner } = file;
      if (!mount.server.read) throw new NineError("EOPNOTSUPP", "The file server cannot read files");
      const wait = gate.borrows?.wait({ kind: "read", file, handle }, call);
      if (!wait) return mount.server.read(inner, part(handle), offset, into, call);
      // `into` dies when this function returns.
      const { length } = into;
      return wait(() => {
        const own = new Uint8Array(length);
        const read = mount.server.read!(inner, part(handle), offset, own, call);
        return typeof read === "number" ? own.subarray(0, read) : read;
      });
    },

    lend: (node, handle, offset, length, call) => {
      guard.checkRules(node, "read", call);
      const file = tree.file(node, handle);
      if (gate.borrows?.wait({ kind: "read", file, handle }, call)) return undefined;
      return file.mount.server.lend?.(file.inner, part(handle), offset, length, call);
    },

    write: (node, handle, offset, data, call) => {
      guard.checkRules(node, "write", call);
      const file = tree.file(node, handle);
      if (!file.mount.server.write) throw new NineError("EROFS", "The file server cannot write files");
      const wait = gate.borrows?.wait({ kind: "write", file, handle }, call);
      if (!wait) return write(node, file, handle, offset, data, call);
      const copy = data.slice();
      return wait(() => write(node, file, handle, offset, copy, call));
    },

    list: (dir, handle, cookie, max, withAttr, call) => {
      if (!handle.union) guard.checkRules(dir, "read", call);
      const act = () => list(dir as Backing, handle, cookie, max, withAttr, call);
      const places = gate.borrows && handle.parts.map(({ backing }) => backing);
      return gate.borrows?.wait({ kind: "read", places, handle }, call)?.(act) ?? act();
    },

    locks: (node, handle, isLocked) => {
      const backing = tree.backing(node, handle);
      return backing?.mount.server.locks?.(backing.inner, part(handle), isLocked);
    },

    fsync: (node, handle, dataOnly, call) => {
      const backing = tree.backing(node, handle);
      const sync = () => backing?.mount.server.fsync?.(backing.inner, part(handle), dataOnly, call);
      return backing && handle?.writes ? storeDraft(gate, backing, handle, call, sync) : sync();
    },

    removable: (node, call) => guard.remove(node, call),
    remove: (node, call) =>
      then(guard.remove(node, call), () => {
        const { mount, inner } = notPoint(node, "remove");
        if (!mount.server.remove) throw new NineError("EROFS", "The file server cannot remove files");
        return gate.change({ kind: "write", places: [{ mount, inner }] }, call, () => {
          const dir = events.isWatched ? tree.holder(node) : undefined;
          const name = mount.server.name(inner);
          return afterwards(mount.server.remove!(inner, call), () =>
            dir && reports.tell("remove", dir, name, call));
        });
      }),

    rename: (node, dir, name, noReplace, call) =>
      then(memberForRename(node, dir, name, call), (target) => {
        if (call.user.standing === "owner") return renamed(node, dir, target, name, noReplace, call);
        return then(
          target && tree.ifThere(() => tree.walk(target, name, call)),
          (replaced) =>
            then(
              guard.rename(node, target ?? dir, name, replaced, call),
              () => renamed(node, dir, target, name, noReplace, call),
            ),
        );
      }),

    link: (node, dir, name, call) => {
      const target = tree.memberFor(node, dir);
      const allowed = guard.link(node, target ?? dir, name, call);
      return then(then(allowed, () => checkFree(dir, target, name, call)), () => {
        const { mount, inner } = notPoint(node, "link");
        if (!target) {
          throw new NineError("EXDEV", `${tree.path(node)} and ${tree.path(dir)} are on different servers`);
        }
        if (!mount.server.link) {
          throw new NineError("EOPNOTSUPP", "The file server cannot make hard links");
        }
        const places = [{ mount: target.mount!, inner: target.inner!, name }];
        return afterwards(
          gate.change(
            { kind: "write", file: { mount, inner }, places },
            call,
            () => mount.server.link!(inner, target.inner!, name, call),
          ),
          () => {
            reports.invalidate(node, undefined, call);
            reports.tell("create", target, name, call);
          },
        );
      });
    },

    readlink: (node, call) => {
      guard.checkRules(node, "read", call);
      const { mount, inner } = tree.file(node, undefined);
      if (!mount.server.readlink) throw new NineError("EINVAL", "Not a symbolic link");
      return mount.server.readlink(inner, call);
    },

    statfs: (node, call) => {
      const backing = tree.backing(node, undefined);
      return backing?.mount.server.statfs?.(backing.inner, call) ?? plainStatfs();
    },

    // As with stat(2), any user who can reach the file may read its identity. A sender of messages need not be a reader.
    getxattr: (node, name, call) =>
      name === IDENTITY_XATTR
        ? tree.identity(node, call)
        : name === WATCHED_XATTR
        ? reports.watched(node, call)
        : then(
          name === MESSAGES_XATTR && mayTakeMessages(tree.qid(node))
            ? undefined
            : guard.xattr(node, name, Want.READ, call),
          () => {
            const backing = tree.backing(node, undefined);
            if (!backing?.mount.server.getxattr) {
              throw new NineError("EOPNOTSUPP", "The file server does not support extended attributes");
            }
            return backing.mount.server.getxattr(backing.inner, name, call);
          },
        ),
    listxattr: (node, call) => {
      guard.checkRules(node, "read", call);
      const backing = tree.backing(node, undefined);
      return backing?.mount.server.listxattr?.(backing.inner, call) ?? [];
    },
    setxattr: (node, name, value, flags, call) =>
      then(guard.xattr(node, name, Want.WRITE, call), () => {
        if (name === IDENTITY_XATTR || name === WATCHED_XATTR) {
          throw new NineError("EPERM", `The attribute ${name} cannot be set`);
        }
        const { mount, inner } = tree.file(node, undefined);
        if (!mount.server.setxattr) {
          throw new NineError("EOPNOTSUPP", "The file server does not support extended attributes");
        }
        return afterwards(
          changeFile({ mount, inner }, undefined, call, () =>
            mount.server.setxattr!(inner, name, value, flags, call)),
          () =>
            reports.tell("setattr", node, undefined, call),
        );
      }),
  };
}
