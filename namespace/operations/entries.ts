import {
  type Created,
  type Creation,
  Errno,
  errnoOf,
  type FileServer,
  type MaybePromise,
  NineError,
  O,
  Qt,
  type RequestContext,
  then,
} from "../../9p/mod.ts";
import { recover } from "../../lib/async/maybe_promise.ts";
import { inMember } from "../away.ts";
import type { BorrowGate } from "../borrow_gate.ts";
import { afterwards, type Events } from "../events.ts";
import type { Guard } from "../guard.ts";
import type { Mount } from "../mount.ts";
import type { Backing, Node } from "../node.ts";
import type { MountTree } from "../tree.ts";
import type { UnionWrites } from "./union_writes.ts";
import type { ChangeReports } from "../change_reports.ts";
import type { Handle } from "../handle.ts";
import { newHandle } from "./open_close.ts";

/**
 * Creates, removes, renames and links directory entries. In a union it chooses the member that gets the name.
 * It refuses to change a mount point, and to make a name that a mount or an earlier member would hide.
 */
export function entryOperations(
  tree: MountTree,
  guard: Guard,
  gate: BorrowGate,
  events: Events,
  reports: ChangeReports,
  unions: UnionWrites,
): Pick<
  FileServer<Node, Handle>,
  "holderOfNew" | "create" | "make" | "removable" | "remove" | "rename" | "link"
> {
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

  /** Adds a name to a directory, when no borrow is in the way. */
  function addName<T>(
    { mount, inner }: Backing,
    name: string,
    call: RequestContext,
    act: () => MaybePromise<T>,
  ): MaybePromise<T> {
    const places = [{ mount, inner, name }];
    const add = () => {
      try {
        gate.locks?.checkNames(places, call);
      } catch (refusal) {
        // `mkdir -p` of a folder that has a locked file goes on only after EEXIST.
        return then(tree.ifThere(() => tree.walk(mount.node(inner), name, call)), (found): T => {
          throw found ? new NineError("EEXIST", `${JSON.stringify(name)} exists already`) : refusal;
        });
      }
      return inMember({ mount, inner }, act, call.signal);
    };
    return then(
      unions.check({ mount, inner }, call),
      () => gate.change({ kind: "write", places }, call, add),
    );
  }

  function renamed(
    node: Node,
    dir: Node,
    target: Node | undefined,
    name: string,
    noReplace: boolean,
    call: RequestContext,
  ): MaybePromise<void> {
    const { mount, inner } = notPoint(node, "rename");
    if (!target) {
      const reason = `${tree.path(node)} and ${tree.path(dir)} are on different servers: copy instead`;
      return refuseAcrossServers(dir, name, reason, call);
    }
    if (dir.point?.children.has(name)) {
      throw new NineError("EBUSY", `Something is mounted at or below ${name} in ${tree.path(dir)}`);
    }
    if (!mount.server.rename) throw new NineError("EROFS", "The file server cannot rename files");
    const places = [{ mount, inner }, { mount: target.mount!, inner: target.inner!, name }];
    const move = () => {
      gate.locks?.checkNames(places, call);
      const from = events.isWatched ? { dir: tree.holder(node), path: tree.path(node) } : undefined;
      return afterwards(
        mount.server.rename!(inner, target.inner!, name, noReplace, call),
        () => from && reports.tellRename(from, target, name, call),
      );
    };
    return then(checkBoth(node, target, call), () => gate.change({ kind: "move", places }, call, move));
  }

  /** Checks a rename or link of `node` into `target` against the members of a union that are away. */
  function checkBoth(node: Node, target: Node, call: RequestContext): MaybePromise<void> {
    return then(unions.check(node as Backing, call), () => unions.check(target as Backing, call));
  }

  /** A rename must replace the file that a union shows, or the new one would lie hidden behind it. */
  function memberForRename(
    node: Node,
    dir: Node,
    name: string,
    call: RequestContext,
  ): MaybePromise<Node | undefined> {
    const member = tree.memberFor(node, dir);
    return then(memberHiding(dir, member, name, call), (hiding) => {
      if (!hiding || hiding.mount!.source === node.mount!.source) return hiding ?? member;
      const reason = `${
        tree.path(dir, name)
      } is on another server of the union: write to it, or remove it first`;
      return refuseAcrossServers(dir, name, reason, call);
    });
  }

  /**
   * After EXDEV, mv(1) removes the target and creates it again. A union cannot create it if another member has that name too, or
   * if no member accepts new files. The target would be lost then, so the error is one after which mv gives up.
   */
  async function refuseAcrossServers(
    dir: Node,
    name: string,
    reason: string,
    call: RequestContext,
  ): Promise<never> {
    const members = tree.members(dir);
    let holders = 0;
    for (const member of members.length > 1 ? members : []) {
      const found = await recover<Node | undefined>(
        () => tree.walk(member, name, call, (one) => guard.walk(one, call)),
        (thrown) => {
          if (errnoOf(thrown) === Errno.EINTR) throw thrown;
          return undefined;
        },
      );
      if (found) holders++;
    }
    if (holders <= (dir.point?.memberForNew ? 1 : 0)) throw new NineError("EXDEV", reason);
    throw new NineError(
      "EPERM",
      `${tree.path(dir, name)} cannot be replaced by a file of another server, because ${
        holders > 1 ? "several members of the union have that name" : "the union accepts no new files"
      }: write to it instead, as cp does`,
    );
  }

  function memberHiding(
    dir: Node,
    member: Node | undefined,
    name: string,
    call: RequestContext,
  ): MaybePromise<Node | undefined> {
    if (!dir.point || !member) return undefined;
    const index = dir.point.members.indexOf(member.mount!);
    const asked = dir.point.members.filter(({ skipsAway }, i) => i < index || i > index && skipsAway);
    return then(
      unions.checkName(member as Backing, asked, name, call),
      () => tree.memberHiding(dir, member, name, call, (one) => guard.walk(one, call)),
    );
  }

  /** The members of the union `dir`, without the one in which `node` lies. */
  function othersIn({ point }: Node, node: Node): Mount[] {
    return point!.members.filter((mount) => mount !== node.mount);
  }

  function checkRemoval(node: Node, call: RequestContext): MaybePromise<void> {
    return then(guard.remove(node, call), () => {
      const { mount, inner } = notPoint(node, "remove");
      if (mount.point.members.length < 2) return;
      const dir = tree.parent(node);
      const checked = dir.point === mount.point
        ? unions.checkName({ mount, inner }, othersIn(dir, node), mount.server.name(inner), call)
        : undefined;
      return then(checked, () => unions.check({ mount, inner }, call));
    });
  }

  /** Whether the node is a directory that is mounted into another node's tree, as a build folder that stays on this machine is. */
  function coversForeign(node: Node): boolean {
    const { point } = node;
    if (!point?.parent || point.members.length === 0 || point.children.size > 0) return false;
    return point.parent.backings.some(({ mount }) => mount.source.isForeign) &&
      (tree.qid(node).type & Qt.DIR) !== 0;
  }

  /** `cargo clean` and `rm -r` end by removing the folder itself. That succeeds once it is empty, and the mount stays. */
  async function checkEmptied(node: Node, call: RequestContext): Promise<void> {
    await guard.remove(node, call);
    for (const { mount: { server }, inner } of tree.backings(node)) {
      const handle = await server.open?.(inner, O.RDONLY, call);
      try {
        const entries = await server.list!(inner, handle, 0, 1, false, call);
        if (entries.length > 0) throw new NineError("ENOTEMPTY", `${tree.path(node)} is not empty`);
      } finally {
        await server.close?.(inner, handle, call);
      }
    }
  }

  /** Checks that the name may be made in that member, and returns the guard's version of `wanted`. */
  function checkNew(
    dir: Node,
    member: Node,
    name: string,
    wanted: Creation,
    call: RequestContext,
  ): MaybePromise<Creation> {
    return then(
      guard.create(member, name, wanted, call),
      (allowed) => then(checkFree(dir, member, name, call), () => allowed),
    );
  }

  /** A name that is mounted or in an earlier member is there, whatever `member` says. */
  function checkFree(
    dir: Node,
    member: Node | undefined,
    name: string,
    call: RequestContext,
  ): MaybePromise<void> {
    if (dir.point?.children.has(name)) {
      throw new NineError("EEXIST", `Something is mounted at ${name} in ${tree.path(dir)}`);
    }
    return then(memberHiding(dir, member, name, call), (hiding) => {
      if (hiding) {
        throw new NineError("EEXIST", `An earlier member of the union ${tree.path(dir)} has ${name}`);
      }
    });
  }

  return {
    holderOfNew: (dir) => tree.memberForNew(dir),

    create: (dir, name, wanted, flags, call) => {
      const member = tree.memberForNew(dir);
      return then(checkNew(dir, member, name, wanted, call), (what): MaybePromise<Created<Node, Handle>> => {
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
              handle: newHandle(gate, [{ backing: made as Backing, handle }], flags, call),
            };
          }),
          () => reports.tell("create", member, name, call),
        );
      });
    },

    make: (dir, name, wanted, call) => {
      const member = tree.memberForNew(dir);
      return then(checkNew(dir, member, name, wanted, call), (what): MaybePromise<Node> => {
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

    removable: (node, call) => guard.remove(node, call),

    remove: (node, call) =>
      coversForeign(node) ? checkEmptied(node, call) : then(checkRemoval(node, call), () => {
        const { mount, inner } = notPoint(node, "remove");
        if (!mount.server.remove) throw new NineError("EROFS", "The file server cannot remove files");
        return gate.change({ kind: "write", places: [{ mount, inner }] }, call, () => {
          gate.locks?.checkNames([{ mount, inner }], call);
          const dir = events.isWatched ? tree.holder(node) : undefined;
          const name = mount.server.name(inner);
          return afterwards(
            mount.server.remove!(inner, call),
            () => dir && reports.tell("remove", dir, name, call),
          );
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
        const link = () =>
          gate.change(
            { kind: "write", file: { mount, inner }, places },
            call,
            () => {
              gate.locks?.checkNames(places, call);
              return mount.server.link!(inner, target.inner!, name, call);
            },
          );
        return afterwards(
          then(checkBoth(node, target, call), link),
          () => {
            reports.invalidate(node, undefined, call);
            reports.tell("create", target, name, call);
          },
        );
      });
    },
  };
}
