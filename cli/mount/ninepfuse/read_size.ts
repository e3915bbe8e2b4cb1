import {
  Engine,
  type FileServer,
  formatAddress,
  plainAttr,
  Principals,
  Qt,
  S,
  Service,
} from "../../../9p/mod.ts";
import { unmount } from "../unmount.ts";
import type { Launcher } from "./launcher.ts";

/** The limit of an unchanged 9pfuse, and the smallest max_read that the kernel accepts. No build has a lower one. */
const READ_BYTES_MIN = 4096;
const PROBE_BYTES = 1024 * 1024;

const ROOT = { name: "/", mode: S.IFDIR | 0o500, qid: { type: Qt.DIR, version: 1, path: 1 } };
const FILE = { name: "zeros", mode: S.IFREG | 0o400, qid: { type: Qt.FILE, version: 1, path: 2 } };

const ZEROS: FileServer<typeof ROOT | typeof FILE> = {
  attach: () => ROOT,
  qid: (node) => node.qid,
  name: (node) => node.name,
  parent: () => ROOT,
  walk: () => FILE,
  getattr: (node) => plainAttr(node.qid, node.mode, "none", "none"),
  read: (_node, _handle, _offset, into) => into.fill(0).length,
};

/**
 * The most bytes that this build of 9pfuse returns for one read. That depends on two constants, of which only one shows in
 * its messages. So it is measured, in a private mount of one endless file.
 */
export async function measureReadBytes(launcher: Launcher): Promise<number> {
  const folder = `${launcher.folder}/mount`;
  const service = new Service(new Engine(ZEROS as FileServer, { principals: new Principals() }), {
    poll: false,
  });
  try {
    await Deno.mkdir(folder);
    const address = service.listen({ net: "unix", path: `${launcher.folder}/9p` }, {
      strict: false,
      identify: () => ({ name: "none", groups: new Set(), standing: "owner" }),
    });
    await launcher.start({ address: formatAddress(address), folder });
    try {
      using file = await Deno.open(`${folder}/${FILE.name}`);
      const bytes = await file.read(new Uint8Array(PROBE_BYTES)) ?? 0;
      // A build that fills the kernel's largest request returns the whole buffer, and so gets a limit that never applies.
      return Math.max(READ_BYTES_MIN, bytes);
    } finally {
      await unmount(folder, true);
    }
  } catch {
    // The lowest limit is right for every build. If 9pfuse cannot mount at all, the real mount says why.
    return READ_BYTES_MIN;
  } finally {
    await service.stop();
    await Deno.remove(folder).catch(() => {});
  }
}
