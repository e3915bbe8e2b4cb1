import {
  type Attr,
  type Call,
  canWrite,
  type FileServer,
  NineError,
  O,
  plainAttr,
  type Principal,
  S,
} from "../../../9p/mod.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { type Folders, Group, type Place, Stored } from "./places.ts";

export interface PointTreeOptions {
  /** Who owns the directories above the points. */
  readonly owned: { readonly uid: Principal; readonly gid: Principal };
  /** Throws unless the caller may use the tree. Every request asks, since a bind can start anywhere in the tree. */
  guard?(call: Call): void;
}

/** The entries that an open directory has fetched. A cookie counts them. */
interface Listing {
  readonly turn: Serial;
  places: Place[];
}

/** A read-only file server with a directory for each volume, and in that one for each restore point. */
export function pointTree(folders: Folders, { owned, guard }: PointTreeOptions): FileServer<object> {
  const root = new Group(undefined, "/", folders);
  const attrOf = (place: Place): Attr =>
    place instanceof Stored
      ? storedAttr(place)
      // With more links, find(1) would conclude how many subdirectories there are.
      : { ...plainAttr(place.qid, S.IFDIR | 0o500, owned.uid, owned.gid), nlink: 1 };

  function entryOf(place: Place, call: Call) {
    if (place !== root) guard?.(call);
    return place instanceof Stored ? place.item.entry : undefined;
  }

  const server: FileServer<Place, Listing> = {
    attach: () => root,
    qid: (place) => place.qid,
    name: (place) => place.name,
    parent: (place) => place.parent ?? root,
    async walk(dir, name, call) {
      guard?.(call);
      const child = await dir.child(name, call);
      if (child === undefined) throw new NineError("ENOENT", `The backup has no ${dir.path}/${name}`);
      return child;
    },
    getattr(place, _listing, call) {
      if (place !== root) guard?.(call);
      return attrOf(place);
    },
    open(_place, flags, call) {
      guard?.(call);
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
        while (places.length <= first) {
          const page = await dir.children(places.at(-1)?.name ?? "", call);
          if (page.length === 0) break;
          places.push(...page);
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
      const value = entryOf(place, call)?.xattrs.get(name);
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
