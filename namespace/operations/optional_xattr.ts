import type { FileServer, RequestContext } from "../../9p/mod.ts";
import { type ErrnoName, ignoreErrno } from "../../os/mod.ts";

/** The ways in which servers, also foreign ones, answer that they have no such attribute to give. */
const NO_ATTRIBUTE: readonly ErrnoName[] = [
  "ENODATA",
  "EOPNOTSUPP",
  "ENOSYS",
  "EINVAL",
  "ENOENT",
  "EACCES",
  "EPERM",
];

/** An attribute that only some servers have. Rejects if the server fails to answer. */
export function optionalXattr(
  server: FileServer<object>,
  node: object,
  name: string,
  call: RequestContext,
): Promise<Uint8Array | undefined> {
  return ignoreErrno(NO_ATTRIBUTE, Promise.try(() => server.getxattr?.(node, name, call)));
}
