import {
  type Attr,
  DURABLE_XATTR,
  type Entry,
  formatIdentity,
  IDENTITY_XATTR,
  MESSAGES_XATTR,
  NineError,
  pathOfText,
  type Qid,
  REACHED_BY_XATTR,
  READS_XATTR,
  S,
} from "../../9p/mod.ts";
import type { WantedServer } from "../../node/config/mod.ts";
import { isPlainStore } from "./claims.ts";
import type { Server } from "../../node/service/declaration.ts";

/** A listing with more entries is taken to be endless. */
export const LISTED_MAX = 1_000_000;

/**
 * A server's answers without the claims that could harm others: set-id bits, devices and privileged attributes, which a
 * copy by root would make real, and identities, by which a file could pass for one of another server.
 */
export function untrusted(server: Server, entry: () => WantedServer): Server {
  const store = crypto.randomUUID();
  /** How many entries each open directory has given since its listing began. */
  const listed = new WeakMap<object, number>();
  const isTrusted = () => isPlainStore(entry());

  const attrOf = (attr: Attr): Attr => ({ ...attr, qid: qidOf(attr.qid), mode: modeOf(attr.mode), rdev: 0 });
  const entryOf = ({ name, cookie, qid, mode, attr }: Entry): Entry => ({
    name,
    cookie,
    qid: qidOf(qid),
    mode: modeOf(mode),
    ...attr && { attr: attrOf(attr) },
  });

  return {
    ...server,
    hasGlobalQids: false,
    qid: (node) => isTrusted() ? server.qid(node) : qidOf(server.qid(node)),
    async getattr(node, handle, call) {
      const attr = await server.getattr(node, handle, call);
      return isTrusted() ? attr : attrOf(attr);
    },
    async list(dir, handle, cookie, max, withAttr, call) {
      const entries = await server.list!(dir, handle, cookie, max, withAttr, call);
      if (isTrusted()) return entries;
      const count = (cookie === 0 ? 0 : listed.get(handle as object) ?? 0) + entries.length;
      if (count > LISTED_MAX) {
        throw new NineError("ENOBUFS", `The server lists more than ${LISTED_MAX} names`);
      }
      listed.set(handle as object, count);
      return entries.map(entryOf);
    },
    getxattr(node, name, call) {
      const { builtin, grants } = entry();
      if (name === IDENTITY_XATTR && builtin !== "host") {
        // With a granted folder or path, it may show files that are elsewhere in the tree too.
        const isRelayed = [grants?.read, grants?.write, grants?.tree].some((list) => list?.length) ||
          grants?.unconfined === true;
        return new TextEncoder().encode(
          formatIdentity({ store, file: `${server.qid(node).path}`, isRelayed }),
        );
      }
      if (isTrusted() || isHarmless(name)) return server.getxattr!(node, name, call);
      throw new NineError("ENODATA", "A server has attributes only in user.*, and none in user.lux9.*");
    },
    async listxattr(node, call) {
      return (await server.listxattr!(node, call)).filter((name) => isTrusted() || isHarmless(name));
    },
  };
}

function isHarmless(xattr: string): boolean {
  return [READS_XATTR, DURABLE_XATTR, MESSAGES_XATTR, REACHED_BY_XATTR].includes(xattr) ||
    xattr.startsWith("user.") && !xattr.startsWith("user.lux9.");
}

/** The namespace would remember each path of 2^53 and above. */
function qidOf(qid: Qid): Qid {
  return typeof qid.path === "number" ? qid : { ...qid, path: pathOfText(`${qid.path}`) };
}

function modeOf(mode: number): number {
  const type = mode & S.IFMT;
  if (type === S.IFDIR) return mode & ~S.ISUID;
  return (type === S.IFCHR || type === S.IFBLK ? S.IFREG : type) | mode & 0o1777;
}
