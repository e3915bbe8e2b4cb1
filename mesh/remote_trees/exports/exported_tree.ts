import {
  type Created,
  type Entry,
  type FileServer,
  type MaybePromise,
  NineError,
  type Principals,
  Qt,
  type RequestContext,
  then,
  UPTIME_XATTR,
  type User,
} from "../../../9p/mod.ts";
import { type Action, isLog, isOnTheWay } from "../../../policies/mod.ts";
import { AsOwner } from "./as_owner.ts";
import { WayListing } from "./way_listing.ts";
import { permissionsOf } from "../../../lib/rights/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";

type Server = FileServer<object, unknown>;

export interface ExportedTreeOptions {
  /** The same tree without the outputs of recipes. It takes the same nodes and handles. */
  readonly stored: Pick<Server, "walk" | "list">;
  readonly isComputed: (node: object) => boolean;
  /** The absolute path of a node that is not computed. */
  readonly path: (node: object) => string;
  /** Throws EACCES if the policies deny the action, for a node that is not computed. */
  readonly check: (node: object, action: Action, call: RequestContext) => void;
  /** Whether a name in a directory may lead into another mount. */
  readonly maySwitch: (dir: object, name: string) => boolean;
  /** The owner of the files. */
  readonly owner: User;
  readonly principals: Principals;
}

/**
 * Wraps a node's tree: other nodes see only their exports and the directories that lead to them, and all other users see
 * everything. The tree's guard applies the policies, so a recipe reaches no further than the user who opens it.
 */
export function exportedTree(tree: Server, options: ExportedTreeOptions): Server {
  const { stored, isComputed, path, maySwitch } = options;
  const asOwner = new AsOwner(options.owner, options.principals);

  function check(node: object, action: Action, call: RequestContext): void {
    if (isComputed(node)) check(tree.parent(node), "compute", call);
    else options.check(node, action, call);
  }

  function allows(node: object, action: Action, call: RequestContext): boolean {
    try {
      check(node, action, call);
      return true;
    } catch {
      // A check that fails, for whatever reason, allows nothing.
      return false;
    }
  }

  /** Outputs of recipes are hidden from a node that may not compute in that directory. */
  const seen = (dir: object, call: RequestContext) =>
    isComputed(dir) || mayCompute(dir, call) ? tree : stored;
  // Most nodes may compute nowhere, and an exception for each name of a walk costs 10 µs.
  const mayCompute = (dir: object, call: RequestContext) =>
    call.user.exports!.some(({ compute }) => compute) && allows(dir, "compute", call);

  function walk(dir: object, name: string, call: RequestContext): MaybePromise<object> {
    return then(seen(dir, call).walk(dir, name, call), (node) => {
      if (allows(node, "walk", call)) return node;
      throw new NineError(
        "ENOENT",
        `${name} is not exported to ${call.user.name}: see "export" in lux9.yaml`,
      );
    });
  }

  function list(
    dir: object,
    handle: unknown,
    cookie: Entry["cookie"],
    max: number,
    withAttr: boolean,
    call: RequestContext,
  ): MaybePromise<Entry[]> {
    const listed = seen(dir, call).list!(dir, handle, cookie, max, withAttr, call);
    return then(listed, (entries): MaybePromise<Entry[]> => {
      for (const { attr } of entries) if (attr) asOwner.show(attr, call);
      if (!entries.some(({ name }) => maySwitch(dir, name))) return entries;
      return exported(dir, entries, call).then((shown) =>
        // An empty batch would end the listing.
        shown.length > 0 ? shown : list(dir, handle, entries[entries.length - 1].cookie, max, withAttr, call)
      );
    });
  }

  async function exported(dir: object, entries: readonly Entry[], call: RequestContext): Promise<Entry[]> {
    const shown: Entry[] = [];
    for (const entry of entries) {
      if (maySwitch(dir, entry.name)) {
        const node = await find(dir, entry.name, call);
        if (!node || (!isComputed(node) && isLog(path(node)))) continue;
      }
      shown.push(entry);
    }
    return shown;
  }

  /** Undefined if the name is missing or hidden. Other failures reject, or the other node would see a deletion. */
  function find(dir: object, name: string, call: RequestContext): Promise<object | undefined> {
    return ignoreErrno(["ENOENT", "ENOTDIR", "EACCES", "EPERM"], Promise.try(() => walk(dir, name, call)));
  }

  /** For a directory that is not exported itself but leads to exports: the listing of those names. */
  function wayListing(node: object, { user }: RequestContext): WayListing | undefined {
    if (isComputed(node) || !(tree.qid(node).type & Qt.DIR)) return undefined;
    const dir = path(node);
    return isOnTheWay(user.exports!, dir) ? new WayListing(dir) : undefined;
  }

  /**
   * `cp -a` sets a folder's mode as an access list, which keeps an inherited setgid, and then removes the default list. After a
   * refusal it would call chmod(2), which clears that bit. Other nodes see no lists, so there is none to remove.
   */
  async function setFolderList(
    dir: object,
    name: string,
    list: Uint8Array | null,
    call: RequestContext,
  ): Promise<void> {
    if (!list) throw new NineError("ENODATA", `${call.user.name} sees no access lists`);
    const permissions = permissionsOf(name, list);
    const { mode } = await tree.getattr(dir, undefined, call);
    await tree.setattr?.(
      dir,
      asOwner.change({ mode: mode & 0o7000 | permissions }, true, call),
      undefined,
      call,
    );
  }

  const inner = (handle: unknown) => handle instanceof WayListing ? undefined : handle;

  return {
    ...tree,
    attach: (aname, call) =>
      then(tree.attach(aname, call), (root) => {
        if (call.user.exports && !allows(root, "walk", call)) {
          throw new NineError("ENOENT", `${JSON.stringify(aname)} is not exported to ${call.user.name}`);
        }
        return root;
      }),
    walk: (dir, name, call) => call.user.exports ? walk(dir, name, call) : tree.walk(dir, name, call),

    getattr(node, handle, call) {
      if (!call.user.exports) return tree.getattr(node, handle, call);
      check(node, "walk", call);
      return then(tree.getattr(node, inner(handle), call), (attr) => asOwner.show(attr, call));
    },
    setattr(node, change, handle, call) {
      if (!call.user.exports) return tree.setattr?.(node, change, handle, call);
      const isDirectory = (tree.qid(node).type & Qt.DIR) !== 0;
      return tree.setattr?.(node, asOwner.change(change, isDirectory, call), inner(handle), call);
    },

    open: (node, flags, call) =>
      (call.user.exports && wayListing(node, call)) ?? tree.open?.(node, flags, call),
    create: (dir, name, what, flags, call): MaybePromise<Created<object, unknown>> =>
      tree.create!(dir, name, call.user.exports ? asOwner.creation(what) : what, flags, call),
    make: (dir, name, what, call) =>
      tree.make!(dir, name, call.user.exports ? asOwner.creation(what) : what, call),
    close: (node, handle, call) =>
      handle instanceof WayListing ? undefined : tree.close?.(node, handle, call),

    // Open files are checked again, as the exports may have changed.
    read(node, handle, offset, into, call) {
      if (call.user.exports) check(node, "read", call);
      return tree.read!(node, handle, offset, into, call);
    },
    lend(node, handle, offset, length, call) {
      if (call.user.exports) check(node, "read", call);
      return tree.lend?.(node, handle, offset, length, call);
    },
    write(node, handle, offset, data, call) {
      if (call.user.exports) check(node, "write", call);
      return tree.write!(node, handle, offset, data, call);
    },
    list(dir, handle, cookie, max, withAttr, call) {
      if (!call.user.exports) return tree.list!(dir, handle, cookie, max, withAttr, call);
      if (!(handle instanceof WayListing)) {
        check(dir, "read", call);
        return list(dir, handle, cookie, max, withAttr, call);
      }
      const { exports } = call.user;
      return handle.list(cookie, max, exports, async (name) => {
        const node = await find(dir, name, call);
        return node && tree.qid(node);
      });
    },

    locks: (node, handle, isLocked) =>
      handle instanceof WayListing ? undefined : tree.locks?.(node, handle, isLocked),
    fsync: (node, handle, dataOnly, call) =>
      handle instanceof WayListing ? undefined : tree.fsync?.(node, handle, dataOnly, call),
    readlink(node, call) {
      if (call.user.exports) check(node, "read", call);
      return tree.readlink!(node, call);
    },
    getxattr(node, name, call) {
      if (call.user.exports && name !== UPTIME_XATTR) asOwner.checkAttribute(name, "ENODATA", call);
      return tree.getxattr!(node, name, call);
    },
    listxattr(node, call) {
      if (!call.user.exports) return tree.listxattr!(node, call);
      if (!allows(node, "read", call)) return [];
      return then(tree.listxattr!(node, call), (names) => asOwner.attributes(names));
    },
    setxattr(node, name, value, flags, call) {
      const isOfFolder = call.user.exports && tree.qid(node).type & Qt.DIR;
      if (isOfFolder && name.startsWith("system.posix_acl_")) return setFolderList(node, name, value, call);
      // cp -p and sed -i set a mode as an access list, and are content with chmod only after EOPNOTSUPP.
      const refusal = name.startsWith("system.posix_acl_") ? "EOPNOTSUPP" : "EPERM";
      if (call.user.exports) asOwner.checkAttribute(name, refusal, call);
      return tree.setxattr?.(node, name, value, flags, call);
    },
  };
}
