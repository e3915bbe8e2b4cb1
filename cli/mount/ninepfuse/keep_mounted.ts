/** The daemon of `lux9 mount --with 9pfuse`. 9pfuse ends with its connection, so the daemon starts another when the node is back. */
import { type Address, formatAddress } from "../../../9p/mod.ts";
import { MAX_READ_SUFFIX } from "../../../9p/client_only.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import { pause, within } from "../../../lib/async/pause.ts";
import { c } from "../../../os/libc/mod.ts";
import { reasonOf } from "../../../os/mod.ts";
import { mountedAt } from "../../../servers/host/mounts/mount_table.ts";
import { type ConnectOptions, connectToNode } from "../../base/connect.ts";
import { attachName, type MountOptions } from "../options.ts";
import { log } from "../log.ts";
import { unmount } from "../unmount.ts";
import { BareFolder } from "./bare_folder.ts";
import { type Launch, type Launched, Launcher } from "./launcher.ts";
import { measureReadBytes } from "./read_size.ts";

const RETRY_MS = 250;
/** After this many attempts, the node is not just restarting, and is asked less often. */
const QUICK_ATTEMPTS = 120;
const SLOW_RETRY_MS = 1000;
const ANSWER_MS_MAX = 10_000;

/** Keeps the folder mounted until somebody unmounts it, or until SIGINT, SIGTERM or SIGHUP. Paths are absolute. */
export async function keepMounted(
  address: Address,
  folder: string,
  options: MountOptions,
  onMounted: () => void,
): Promise<void> {
  const aname = await anameOf(options);
  const node = { addr: formatAddress(address), aname: options.aname };
  const stop = new AbortController();
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    Deno.addSignalListener(name, () => stop.abort());
  }
  await using launcher = new Launcher();
  Deno.chdir("/");
  using bare = new BareFolder(folder);
  const readBytesMax = await measureReadBytes(launcher, c.getpagesize());
  const launch = { address: node.addr, aname, folder, readBytesMax };
  let mount = await launcher.start(launch);
  onMounted();
  try {
    while (true) {
      await untilEnded(mount, node, folder, stop.signal);
      const next = await mountAgain(mount, launcher, launch, node, stop.signal);
      if (!next) return;
      mount = next;
      log(`Connected to ${node.addr} again`);
      rescue(bare);
    }
  } finally {
    if (mount.isMounted()) await unmount(folder, true);
  }
}

/** A node learns from a suffix that the kernel splits reads. Other servers get the name as it was given. */
async function anameOf(options: MountOptions): Promise<string | undefined> {
  await using tree = await connectToNode(options);
  const isNode = await tree.root.identity(AbortSignal.timeout(ANSWER_MS_MAX)).catch(() => undefined);
  return isNode ? `${attachName(options) ?? ""}${MAX_READ_SUFFIX}` : options.aname;
}

/**
 * Waits until 9pfuse has ended. It notices only at its next request that the node has gone, and that request would fail even
 * long after a restart. So an idle connection watches the node, and the daemon makes that request itself.
 */
async function untilEnded(
  mount: Launched,
  node: ConnectOptions,
  folder: string,
  stop: AbortSignal,
): Promise<void> {
  const ended = new AbortController();
  void mount.ended.then(() => ended.abort());
  const signal = AbortSignal.any([stop, ended.signal]);
  while (!signal.aborted) {
    try {
      await using tree = await connectToNode(node, signal);
      await orAborted(tree.client.ended, signal);
    } catch { /* The node is away, or the wait is over. */ }
    if (signal.aborted) return;
    await within(ANSWER_MS_MAX, Deno.open(folder).then((file) => file.close(), () => {}));
    await pause(SLOW_RETRY_MS, signal);
  }
}

/** Replaces a dead mount once the node answers. Undefined if the folder was unmounted, or the daemon is to stop. */
async function mountAgain(
  dead: Launched,
  launcher: Launcher,
  launch: Launch,
  node: ConnectOptions,
  stop: AbortSignal,
): Promise<Launched | undefined> {
  for (let attempts = 0; dead.isMounted() && !stop.aborted; attempts++) {
    await pause(attempts < QUICK_ATTEMPTS ? RETRY_MS : SLOW_RETRY_MS, stop);
    const tree = await connectToNode(node, stop).catch(() => undefined);
    await tree?.[Symbol.asyncDispose]();
    try {
      if (tree && dead.isMounted()) return await launcher.start({ ...launch, replaces: true });
    } catch (thrown) {
      if (!mountedAt(launch.folder)) throw thrown;
      log(reasonOf(thrown));
    }
  }
}

function rescue(bare: BareFolder): void {
  try {
    const beside = bare.rescue();
    if (beside) log(`Files that were written while the mount was being replaced are in ${beside}`);
  } catch (thrown) {
    log(`The mount hides files that were written while it was being replaced: ${reasonOf(thrown)}`);
  }
}
