import {
  type Attr,
  canWrite,
  CONTENT_XATTR,
  type FileServer,
  NineError,
  O,
  plainAttr,
  type Principal,
  type RequestContext,
  S,
} from "../../../9p/mod.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { type BrowseNode, type Folders, Group, Stored } from "./browse_nodes.ts";
import { POINT_XATTR, UNFINISHED_COPY_XATTR } from "../../../faces/client/history/mod.ts";
import { Access } from "../../../policies/mod.ts";
import { isFolder } from "../archive/entry.ts";

export interface PointTreeOptions {
  /** Who owns the directories above the points. */
  readonly owned: { readonly uid: Principal; readonly gid: Principal };
  /** The caller's `Access` to a path of this tree. Every request asks, since a bind can start anywhere in the tree. */
  accessTo?(path: string, call: RequestContext): number;
}

/** The entries that an open directory has fetched. A cookie counts them. */
interface Listing {
  readonly turn: Serial;
  places: BrowseNode[];
}

/** A read-only file server with a directory for each volume, and in that one for each restore point. */
export function pointTree(
  folders: Folders,
  { owned, accessTo = () => Access.READ }: PointTreeOptions,
): FileServer<object> {
  const root = new Group(undefined, "/", folders);
  const attrOf = (node: BrowseNode): Attr =>
    node instanceof Stored
      ? storedAttr(node)
      // With more links, find(1) would conclude how many subdirectories there are.
      : { ...plainAttr(node.qid, S.IFDIR | 0o500, owned.uid, owned.gid), nlink: 1 };

  /** A directory on the way to a token's scope shows only that way. */
  const toSee = (node: BrowseNode) =>
    node instanceof Stored && !isFolder(node.item.entry) ? Access.READ : Access.PASS;

  function need(wanted: number, path: string, call: RequestContext): void {
    if (accessTo(path, call) >= wanted) return;
    throw new NineError(
      "EACCES",
      "Only the node's owner may read restore points, and by a token only within its scopes",
    );
  }

  function entryOf(node: BrowseNode, call: RequestContext) {
    if (node !== root) need(Access.READ, node.path, call);
    return node instanceof Stored ? node.item.entry : undefined;
  }

  const server: FileServer<BrowseNode, Listing> = {
    attach: () => root,
    qid: (node) => node.qid,
    name: (node) => node.name,
    parent: (node) => node.parent ?? root,
    async walk(dir, name, call) {
      need(Access.PASS, `${dir.path}/${name}`, call);
      const child = await dir.child(name, call);
      if (child === undefined) throw new NineError("ENOENT", `The backup has no ${dir.path}/${name}`);
      need(toSee(child), child.path, call);
      return child;
    },
    getattr(node, _listing, call) {
      if (node !== root) need(toSee(node), node.path, call);
      return attrOf(node);
    },
    async open(node, flags, call) {
      need(toSee(node), node.path, call);
      if (canWrite(flags) || flags & O.TRUNC) {
        throw new NineError("EROFS", "A restore point cannot be changed");
      }
      if (node instanceof Stored) await node.checkNotTorn(call);
      return { turn: new Serial(), places: [] };
    },
    read(node, _listing, offset, into, call) {
      if (!(node instanceof Stored)) throw new NineError("EISDIR", "It is a directory");
      return node.read(offset, into.length, call);
    },
    list: (dir, listing, cookie, max, _withAttr, call) =>
      listing.turn.run(async () => {
        const first = Number(cookie);
        if (first === 0) listing.places = [];
        const { places } = listing;
        for (let after = places.at(-1)?.name ?? ""; places.length <= first;) {
          const page = await dir.children(after, call);
          if (page.length === 0) break;
          after = page.at(-1)!.name;
          places.push(...page.filter((node) => accessTo(node.path, call) >= toSee(node)));
        }
        return places.slice(first, first + max).map((node, i) => {
          const attr = attrOf(node);
          return { name: node.name, qid: attr.qid, cookie: first + i + 1, mode: attr.mode, attr };
        });
      }),
    readlink(node, call) {
      const target = entryOf(node, call)?.target;
      if (!target) throw new NineError("EINVAL", "Not a symbolic link");
      return target;
    },
    listxattr: (node, call) => [...entryOf(node, call)?.xattrs.keys() ?? []],
    getxattr(node, name, call) {
      if (name === POINT_XATTR && node instanceof Stored && node.item.facts) {
        need(Access.PASS, node.path, call);
        const hidden = accessTo(node.path, call) < Access.READ && { files: undefined, size: undefined };
        return new TextEncoder().encode(JSON.stringify({ ...node.item.facts, ...hidden }));
      }
      const entry = entryOf(node, call);
      if (name === CONTENT_XATTR && entry?.content) return new TextEncoder().encode(entry.content.toHex());
      if (name === UNFINISHED_COPY_XATTR && node instanceof Stored) {
        if (node.item.entry.isUnfinished) return new TextEncoder().encode("torn");
        if (node.item.isGrowing) return new TextEncoder().encode("growing");
      }
      const value = entry?.xattrs.get(name);
      if (value === undefined) throw new NineError("ENODATA", `No attribute ${JSON.stringify(name)}`);
      return value;
    },
  };
  return server;
}

function storedAttr({ qid, item: { entry, nlink, identity } }: Stored): Attr {
  const { mode, uid, gid, mtime, rdev, target } = entry;
  return {
    ...plainAttr(qid, mode, uid, gid, mtime.sec),
    nlink,
    rdev,
    size: target ? new TextEncoder().encode(target).length : entry.size,
    blocks: Math.ceil(entry.size / 512),
    atimeNsec: mtime.nsec,
    mtimeNsec: mtime.nsec,
    ctimeNsec: mtime.nsec,
    // A point records no time of birth. By this field, a mount tells two files apart whose hashes give the same qid.path.
    btimeNsec: parseInt(identity.slice(-7), 16),
  };
}
