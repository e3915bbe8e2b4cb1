import { resolve } from "node:path";
import { within } from "../../lib/async/pause.ts";
import type { Config } from "../../node/config/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import { foldersOf } from "../hosting/server_home.ts";
import type { ServerState } from "./facts.ts";

/** A granted folder may be on a disk that hangs. */
const ANSWER_MS = 2000;
/** The SDK keeps editors' temporary files in this directory of a state folder. */
const TEMPORARY = ".lux9-temporary";

/** Where the servers of lux9.yaml have stored files outside the volumes. No server is started or asked. */
export function serverStates(home: string, servers: Config["servers"] = {}): Promise<ServerState[]> {
  return Promise.all(
    Object.entries(servers).map(async ([name, { builtin, grants }]): Promise<ServerState> => {
      const granted = grants?.write?.map((path) => resolve(home, withUserFolder(path))) ?? [];
      const isUsed = await Promise.all(granted.map(mayHaveData));
      return {
        name,
        // Documents are stored in a volume, from which their server rebuilds its catalog.
        hasState: builtin !== "documents" && await mayHaveData(foldersOf(home, name).state),
        writtenPaths: granted.filter((_, i) => isUsed[i]),
      };
    }),
  );
}

/** A path that cannot be read counts as having data. */
async function mayHaveData(path: string): Promise<boolean> {
  try {
    return await within(ANSWER_MS, hasData(path)) ?? true;
  } catch (thrown) {
    return errnoOf(thrown) !== Errno.ENOENT;
  }
}

async function hasData(path: string): Promise<boolean> {
  const { isDirectory, isFile } = await Deno.stat(path);
  if (!isDirectory) return isFile;
  for await (const { name } of Deno.readDir(path)) {
    if (name !== TEMPORARY) return true;
  }
  return false;
}
