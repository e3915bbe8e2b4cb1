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
import { type Folders, Group, type Place, Stored } from "./places.ts";
import { POINT_XATTR } from "../../../faces/client/history/mod.ts";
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
  places: Place[];
}

/** A read-only file server with a directory for each volume, and in that one for each restore point. */
export function pointTree(
  folders: Folders,
  { owned, accessTo = () => Access.READ }: PointTreeOptions,
): FileServer<object> {
  const root = new Group(undefined, "/", folders);
  const attrOf = (place: Place): Attr =>
    place instanceof Stored
      ? storedAttr(place)
      // With more links, find(1) would conclude how many subdirectories there are.
      : { ...plainAttr(place.qid, S.IFDIR | 0o500, owned.uid, owned.gid), nlink: 1 };

  /** A directory on the way to a token's scope shows only that way. */
  const toSee = (place: Place) =>
    place instanceof Stored && !isFolder(place.item.entry) ? Access.READ : Access.PASS;

  function need(wanted: number, path: string, call: RequestContext): void {
    if (accessTo(path, call) >= wanted) return;
    throw new NineError(
      "EACCES",
      "Only the node's owner may read restore points, and by a token only within its scopes",
    );
  }

  function entryOf(place: Place, call: RequestContext) {
    if (place !== root) need(Access.READ, place.path, call);
    return place instanceof Stored ? place.item.entry : undefined;
  }

  const server: FileServer<Place, Listing> = {
    attach: () => root,
    qid: (place) => place.qid,
    name: (place) => place.name,
    parent: (place) => place.parent ?? root,
    async walk(dir, name, call) {
      need(Access.PASS, `${dir.path}/${name}`, call);
      const child = await dir.child(name, call);
      if (child === undefined) throw new NineError("ENOENT", `The backup has no ${dir.path}/${name}`);
      need(toSee(child), child.path, call);
      return child;
    },
    getattr(place, _listing, call) {
      if (place !== root) need(toSee(place), place.path, call);
      return attrOf(place);
    },
    open(place, flags, call) {
      need(toSee(place), place.path, call);
      if (canWrite(flags) || flags & O.TRUNC) {
        throw new NineError("EROFS", "A restore point cannot be changed");
      }
      return { turn: new Serial(), places: [] };
    },
    read(place, _listing, offset, into, call) {
      if (!(place instanceof Stored)) throw new NineError("EISDIR", "It is a directory");
      return place.read(offset, into.length, call);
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
          places.push(...page.filter((place) => accessTo(place.path, call) >= toSee(place)));
        }
        return places.slice(first, first + max).map((place, i) => {
          const attr = attrOf(place);
          return { name: place.name, qid: attr.qid, cookie: first + i + 1, mode: attr.mode, attr };
        });
      }),
    readlink(place, call) {
      const target = entryOf(place, call)?.target;
      if (!target) throw new NineError("EINVAL", "Not a symbolic link");
      return target;
    },
    listxattr: (place, call) => [...entryOf(place, call)?.xattrs.keys() ?? []],
    getxattr(place, name, call) {
      if (name === POINT_XATTR && place instanceof Stored && place.item.facts) {
        need(Access.PASS, place.path, call);
        const hidden = accessTo(place.path, call) < Access.READ && { files: undefined, size: undefined };
        return new TextEncoder().encode(JSON.stringify({ ...place.item.facts, ...hidden }));
      }
      const entry = entryOf(place, call);
      if (name === CONTENT_XATTR && entry?.content) return new TextEncoder().encode(entry.content.toHex());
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
