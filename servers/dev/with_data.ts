import {
  files,
  type FileServer,
  type Items,
  type MaybePromise,
  READS_XATTR,
  type RequestContext,
  then,
} from "lux9";

/** The file `data` of a driver. Unlike those of `files`, it has a handle for each open. */
export interface DataFile<H> {
  /** The value of `READS_XATTR`. */
  readonly reads: "stream" | "finite";
  readonly mode: number;
  size?(): number;
  open(flags: number, call: RequestContext): MaybePromise<H>;
  close(handle: H): MaybePromise<void>;
  read(handle: H, offset: number, into: Uint8Array, call: RequestContext): number | Promise<Uint8Array>;
  write(handle: H, offset: number, data: Uint8Array, call: RequestContext): MaybePromise<number>;
  fsync?(handle: H): MaybePromise<void>;
}

/** Serves `items` and `data`. That is not listed, so that `grep -r` neither waits for a line nor searches a disk. */
export function withData<H>(items: Items, data: DataFile<H>): FileServer {
  const inner = files({ ...items, data: { read: () => "", mode: data.mode, isListed: false } });
  const isData = (node: unknown) => inner.name(node) === "data";
  return {
    ...inner,
    getattr: (node, handle, call) =>
      then(inner.getattr(node, handle, call), (attr) => {
        const size = isData(node) && data.size?.() || 0;
        return { ...attr, size, blocks: Math.ceil(size / 512) };
      }),
    open: (node, flags, call) => isData(node) ? data.open(flags, call) : inner.open!(node, flags, call),
    close: (node, handle, call) => isData(node) ? data.close(handle as H) : inner.close!(node, handle, call),
    read: (node, handle, ...rest) =>
      isData(node) ? data.read(handle as H, ...rest) : inner.read!(node, handle, ...rest),
    write: (node, handle, ...rest) =>
      isData(node) ? data.write(handle as H, ...rest) : inner.write!(node, handle, ...rest),
    fsync: (node, handle) => isData(node) && handle ? data.fsync?.(handle as H) : undefined,
    getxattr: (node, name, call) =>
      isData(node) && name === READS_XATTR
        ? new TextEncoder().encode(data.reads)
        : inner.getxattr!(node, name, call),
  };
}
