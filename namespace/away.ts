/** Members of a union that cannot be reached, such as the folder of a node that is off, or of a disk that is unplugged. */
import {
  Errno,
  errnoOf,
  type MaybePromise,
  NineError,
  O,
  Qt,
  reasonOf,
  type RequestContext,
  then,
} from "../9p/mod.ts";
import { attempt, recover } from "../lib/async/maybe_promise.ts";
import { shellWord } from "../lib/text/shell_word.ts";
import { namesIn } from "./aliases.ts";
import type { Mount } from "./mount.ts";
import type { Node } from "./node.ts";

/** What a server answers for a directory that it has lost, or no longer shows. */
const LOST: ReadonlySet<number> = new Set([
  Errno.ENOENT,
  Errno.ENOTDIR,
  Errno.ESTALE,
  Errno.EACCES,
  Errno.EPERM,
  Errno.ENODEV,
  Errno.EIO,
]);
const NEVER_ABORTED = new AbortController().signal;

/**
 * Runs a request on a directory. If that is a member of a union and cannot be reached, the request fails with ENOTCONN.
 *
 * A server that has lost the directory answers as for a missing or forbidden name, after which the union would go on to its next
 * member. So the directory itself is looked at. That is done as the user who added it, since a member may be closed to others.
 * If another folder has taken its name, the member shows that one from now on, and `request` runs again with it.
 */
export function inMember<T>(
  { mount, inner }: Pick<Node, "mount" | "inner">,
  request: (replacement?: Node) => MaybePromise<T>,
  signal: AbortSignal = NEVER_ABORTED,
): MaybePromise<T> {
  if (!mount || inner !== mount.root || mount.point.members.length < 2) return request();
  return recover(
    () => request(),
    (thrown) =>
      then(LOST.has(errnoOf(thrown)) ? checkReachable(mount, signal) : undefined, () => {
        if (mount.root === inner) throw thrown;
        return request(mount.node(mount.root));
      }),
  );
}

function checkReachable(mount: Mount, signal: AbortSignal): MaybePromise<void> {
  const { server, root, addedBy } = mount;
  const call = { user: addedBy, signal, needsCurrentAttributes: true };
  return attempt(() => server.getattr(root, undefined, call), () => {}, (thrown) => {
    const errno = errnoOf(thrown);
    if (!LOST.has(errno)) throw thrown;
    const mayBeReplaced = (errno === Errno.ESTALE || errno === Errno.ENOENT) && server.parent(root) !== root;
    return then(mayBeReplaced ? followReplacement(mount, root, call) : undefined, () => {
      if (mount.root !== root) return;
      throw new NineError("ENOTCONN", `The folder cannot be reached: ${reasonOf(thrown)}`);
    });
  });
}

/**
 * Makes the member show the folder that now has the path of its lost `root`, if there is one. An empty folder does not count, since an
 * unmounted disk leaves one too, and would hide the files saved there when it is back.
 */
async function followReplacement(mount: Mount, root: object, call: RequestContext): Promise<void> {
  const { server } = mount;
  let found = root;
  while (server.parent(found) !== found) found = server.parent(found);
  try {
    for (const name of namesIn(server, root)) found = await server.walk(found, name, call);
    if (!(server.qid(found).type & Qt.DIR) || await isEmpty(server, found, call)) return;
  } catch (thrown) {
    if (LOST.has(errnoOf(thrown))) return;
    throw thrown;
  }
  // Another request may have been faster, or the member may have been unmounted.
  if (mount.root !== root || !mount.point.members.includes(mount)) return;
  server.hold?.(found);
  mount.root = found;
  server.drop?.(root);
}

async function isEmpty(server: Mount["server"], dir: object, call: RequestContext): Promise<boolean> {
  const handle = await server.open?.(dir, O.RDONLY, call);
  try {
    return !(await server.list?.(dir, handle, 0, 1, false, call))?.length;
  } finally {
    await server.close?.(dir, handle, call);
  }
}

/** Whether a union goes on without this member after its error. */
export function isSkipped(member: Mount | undefined, thrown: unknown): boolean {
  return member?.skipsAway === true && errnoOf(thrown) === Errno.ENOTCONN;
}

/** The error of a member that was not skipped. If that member of a union is away, it is named together with the option. */
export function memberError(member: Mount | undefined, thrown: unknown): unknown {
  if (errnoOf(thrown) !== Errno.ENOTCONN || !member || member.skipsAway) return thrown;
  const { members, path } = member.point;
  if (members.length < 2 || !members.includes(member)) return thrown;
  return new NineError(
    "ENOTCONN",
    `A member of the union ${path} is away (${member.label}): ${reasonOf(thrown)}. ` +
      `To use the other members meanwhile, ${adviceFor(member)}`,
  );
}

/** Only a bind or an import can be repeated by a command. The label of an import is its address. */
function adviceFor({ bound, label, point }: Mount): string {
  const inFile = "give it skipAway: true in lux9.yaml, and run lux9 apply";
  if (!bound && !/^\w+!/.test(label)) return inFile;
  const command = `lux9 ${bound ? "bind" : "import"} -a --skip-away ${shellWord(label)} ${
    shellWord(point.path)
  }`;
  return `add it with --skip-away: ${command}`;
}
