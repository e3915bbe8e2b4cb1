import { posix } from "node:path";
import process from "node:process";
import { type Address, type FileServer, formatAddress, namesOf } from "../../9p/mod.ts";
import { dialPolled, IO_BYTES_MAX, Owners, Poller } from "../../faces/fuse/mod.ts";
import { machinePrincipals, processClaim } from "../../node/users/mod.ts";
import { remote } from "../../servers/remote/mod.ts";
import { type ConnectOptions, connectToNode } from "../base/connect.ts";
import { attachName, type MountOptions, waitMsOf } from "./options.ts";
import { log } from "./log.ts";
import { ownerOf } from "./owner.ts";
import { startMount } from "./running.ts";
import { waitForNode } from "./wait_for_node.ts";
import { ACCESS_XATTR } from "../../9p/interface/mod.ts";

/** The room that 9P reserves for the header of a read or write, bytes. */
const IOHDRSZ = 24;
/** How long a server may be silent before it counts as gone, ms: `--wait`, within these bounds. */
const SILENT_MS_MIN = 4000;
const SILENT_MS_MAX = 30_000;

/** Serves a mount in this process until it is unmounted, or until SIGINT, SIGTERM or SIGHUP. Paths are absolute. */
export async function serveMount(
  address: Address,
  folder: string,
  options: MountOptions,
  onMounted: () => void,
): Promise<void> {
  const { isOurs, serverChecksAccess } = await probeServer(options);
  // A node's trees are directories of its whole tree. The mount attaches to that, where the invalidations are, and walks.
  const root = isOurs && options.aname?.startsWith("/") ? namesOf(posix.normalize(options.aname)) : undefined;
  Deno.chdir("/");
  const stopped = Promise.withResolvers<void>();
  const principals = machinePrincipals();
  const waitMs = waitMsOf(options);
  let onConnected = () => {};
  const poller = new Poller();
  await using tree = remote((signal) => dialPolled(address, poller, signal), {
    name: formatAddress(address),
    ...processClaim(),
    aname: attachName(root ? { ...options, aname: "" } : options),
    principals,
    sendsBytes: !isOurs,
    asksForFarewell: isOurs,
    ...isOurs && { node: address.net === "unix" ? "local" : "distant" },
    reclaimsLocks: isOurs,
    msize: IO_BYTES_MAX + IOHDRSZ,
    waitMs,
    silentMs: Math.min(Math.max(waitMs, SILENT_MS_MIN), SILENT_MS_MAX),
    onConnected: () => onConnected(),
  });
  const own = ownerOf(address);
  const source = formatAddress(address);
  // Without allow_other, the kernel would admit only root.
  const isForOneUser = !options.allowOther && own.uid !== Deno.uid();
  const allowOther = options.allowOther || isForOneUser;
  const catchSignals = () => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      Deno.addSignalListener(signal, stopped.resolve);
    }
  };
  const server = tree.server as FileServer<object>;
  const isOfOtherNode = root !== undefined && root.length > 1 && root[0] === "n";
  // Root passes the kernel's checks anyway, and other users of the mount need them.
  const checksBits = isOfOtherNode && own.uid !== 0 && !allowOther && !serverChecksAccess;
  const checkedGroups = options.allowOther || checksBits || serverChecksAccess
    ? undefined
    : process.getgroups!();
  const owners = new Owners(principals, {
    ...own,
    ownsNode: isOurs && address.net === "unix",
    checkedGroups,
  });
  const distant = isOfOtherNode ? waitForNode(server, waitMs, () => tree.isConnected) : undefined;
  const { session, stop } = await startMount(
    {
      server: distant?.server ?? server,
      root: root ?? [],
      isNode: isOurs,
      isLocal: address.net === "unix",
      isAway: () => !tree.isConnected || distant?.isWaiting() === true,
      containsLinks: options.containLinks,
      isForOneUser,
      checksBits,
      owners,
      poller,
    },
    {
      folder,
      source,
      allowOther,
      serverChecksAccess: serverChecksAccess || checksBits,
      readOnly: options.readOnly ?? false,
    },
    catchSignals,
  );
  onConnected = () => {
    log(`Connected to ${source} again`);
    session.connected();
  };
  onMounted();

  await Promise.race([session.ended, stopped.promise]);
  await stop();
}

/** Only a node says which file its root is. Other servers refuse these questions with various errors. */
async function probeServer(
  options: ConnectOptions,
): Promise<{ isOurs: boolean; serverChecksAccess: boolean }> {
  await using tree = await connectToNode(options);
  const signal = AbortSignal.timeout(SILENT_MS_MAX);
  const isOurs = await tree.root.identity(signal).catch(() => undefined) !== undefined;
  const serverChecksAccess = isOurs &&
    await tree.root.getxattr(ACCESS_XATTR, signal).then(() => true, () => false);
  return { isOurs, serverChecksAccess };
}
