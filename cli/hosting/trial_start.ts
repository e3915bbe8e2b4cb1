import { Tree } from "../../9p/mod.ts";
import { askServers } from "../../faces/client/control/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { landlockAbi } from "../../lib/supervisor/confine/mod.ts";
import { parseConfig } from "../../node/config/mod.ts";
import { prepareHome, socketOf } from "../../node/home/mod.ts";
import { loadUsers } from "../../node/users/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { SERVICE_KEYS } from "../../services/declared.ts";
import { foldersOf } from "../../services/hosting/mod.ts";
import { buildTree } from "../../services/tree.ts";
import { temporaryFolder } from "../base/machine_paths.ts";
import { warn } from "../base/output.ts";
import { VERSION } from "../version.ts";

export interface Trial {
  /** As in lux9.yaml. */
  readonly entry: object;
  readonly secrets: Readonly<Record<string, string>>;
  /** The folder with the npm packages that the tests have downloaded. */
  readonly downloads: string;
}

const NAME = "test";

/** Adds a server to a temporary node in this process, which confines it as any node does. Returns its log if it does not start. */
export async function trialStart(
  { entry, secrets, downloads }: Trial,
  signal: AbortSignal,
): Promise<string | undefined> {
  await using stack = new AsyncDisposableStack();
  const homeIn = (dir: string) => Deno.makeTempDir({ dir, prefix: "lux9-" });
  // After su, TMPDIR may still be the other user's.
  const home = await ignoreErrno(["EACCES"], homeIn(temporaryFolder())) ?? await homeIn("/tmp");
  stack.defer(() => Deno.remove(home, { recursive: true }));
  prepareHome(home);
  const folders = foldersOf(home, NAME);
  await Deno.mkdir(folders.top, { recursive: true });
  await Deno.symlink(downloads, folders.downloads);
  if (landlockAbi() === 0) warn("This kernel has no Landlock, so the server is only partly confined");
  const yaml = `withoutLandlock: [${NAME}]\n`;
  await Deno.writeTextFile(`${home}/lux9.yaml`, yaml);
  const config = parseConfig(yaml, "lux9.yaml", SERVICE_KEYS);
  const node = await buildTree({
    home,
    config,
    users: loadUsers(config),
    launch: { listen: [], version: VERSION },
  });
  stack.defer(node.close);
  const tree = stack.use(await Tree.dial({ net: "unix", path: socketOf(home) }));
  for (const [name, value] of Object.entries(secrets)) {
    await askServers(tree, ["secret", name, JSON.stringify(value)]);
  }
  try {
    await orAborted(askServers(tree, ["add", NAME, JSON.stringify(entry)]), signal);
    return undefined;
  } catch (thrown) {
    signal.throwIfAborted();
    // An invalid entry has no log.
    return await askServers<string>(tree, ["log", NAME]).catch(() => Promise.reject(thrown));
  }
}
