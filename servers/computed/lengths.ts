import {
  type Attr,
  Errno,
  errnoOf,
  type FileServer,
  NineError,
  O,
  READS_XATTR,
  type RequestContext,
  S,
  then,
} from "../../9p/mod.ts";
import { attempt } from "../../lib/async/maybe_promise.ts";
import { SOURCES_XATTR, STAT_XATTR } from "./xattrs.ts";

type Server = FileServer<object, unknown>;
export type StatMode = "wait" | "quick";

/** A read from here returns when an output is complete. */
const BEYOND_THE_END = 2 ** 50;

/**
 * Makes `getattr` compute a file whose length is not known yet, for clients that would take it for an empty one. It uses
 * only ordinary operations, so it also works for `/x` and for the outputs of other nodes.
 */
export function withLengths(inner: Server, mode: () => StatMode): Server {
  /** Control files and streams have no length either, and reading one may do something. */
  async function isComputed(node: object, call: RequestContext): Promise<boolean> {
    const isFinite = await attempt(
      () => inner.getxattr!(node, READS_XATTR, call),
      (value) => new TextDecoder().decode(value) === "finite",
      () => false,
    );
    // A recipe with a mistake fails with another error.
    return isFinite && await attempt(
      () => inner.getxattr!(node, SOURCES_XATTR, call),
      () => true,
      (thrown) => errnoOf(thrown) !== Errno.ENODATA && errnoOf(thrown) !== Errno.EOPNOTSUPP,
    );
  }

  async function measured(node: object, unknown: Attr, call: RequestContext): Promise<Attr> {
    if (!await isComputed(node, call)) return unknown;
    try {
      const handle = await inner.open!(node, O.RDONLY, call);
      try {
        await inner.read!(node, handle, BEYOND_THE_END, new Uint8Array(1), call);
        return await inner.getattr(node, handle, call);
      } finally {
        await inner.close?.(node, handle, call);
      }
    } catch (thrown) {
      if (call.signal.aborted) throw thrown;
      // So the program reads the file, and reports the error. A failed stat would also stop `rm -r`.
      return { ...unknown, size: 1, blocks: 1 };
    }
  }

  async function statMode(node: object, call: RequestContext): Promise<Uint8Array> {
    if (await isComputed(node, call)) return new TextEncoder().encode(mode());
    throw new NineError("ENODATA", "The file is not computed");
  }

  return {
    ...inner,
    getattr(node, handle, call) {
      const found = inner.getattr(node, handle, call);
      if (!call.needsLength || call.user.exports || mode() === "quick") return found;
      return then(found, (attr) => {
        const isUnknown = attr.qid.version === 0 && attr.size === 0 && (attr.mode & S.IFMT) === S.IFREG;
        // An open view may be a draft that its writer has just emptied.
        const mayBeDraft = handle !== undefined && (attr.mode & 0o222) !== 0;
        return isUnknown && !mayBeDraft ? measured(node, attr, call) : attr;
      });
    },
    getxattr: (node, name, call) =>
      name === STAT_XATTR ? statMode(node, call) : inner.getxattr!(node, name, call),
  };
}
