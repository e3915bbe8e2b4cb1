import { dirname } from "node:path";
import { errnoOf, NineError, reasonOf, statIfThere } from "../../os/mod.ts";
import { socketOf } from "./folder.ts";

/** sockaddr_un has room for this many bytes. */
const SOCKET_BYTES_MAX = 107;

/** Creates the missing parts of a home, for its owner only. Throws with a hint if the folder cannot be a home. */
export function prepareHome(home: string): void {
  const bytes = new TextEncoder().encode(socketOf(home)).byteLength;
  if (bytes > SOCKET_BYTES_MAX) {
    throw new NineError(
      "EINVAL",
      `The unix socket ${socketOf(home)} has a path of ${bytes} bytes; the limit is ${SOCKET_BYTES_MAX}: ` +
        "choose a data directory with a shorter path with --home DIR",
    );
  }
  makeFolder(home);
}

/** The folder for the socket, which nobody else enters. The caller holds the home's lock. */
export function prepareSocketFolder(home: string): void {
  const folder = dirname(socketOf(home));
  makeFolder(folder);
  Deno.chmodSync(folder, 0o700);
}

function makeFolder(path: string): void {
  try {
    Deno.mkdirSync(path, { recursive: true, mode: 0o700 });
  } catch (thrown) {
    if (thrown instanceof Deno.errors.AlreadyExists && !statIfThere(path)) {
      throw new NineError(
        "EEXIST",
        `${path} is a link to a folder that is missing: mount its disk, or remove the link`,
      );
    }
    const what = thrown instanceof Deno.errors.AlreadyExists
      ? `${path} is not a folder`
      : `The folder ${path} cannot be made (${reasonOf(thrown)})`;
    throw new NineError(errnoOf(thrown), `${what}: choose another data directory with --home DIR`);
  }
}
