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
import { PROGRAM_ROOT } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { unmount } from "../unmount.ts";
import type { Launcher } from "./launcher.ts";

/** The limit of an unchanged 9pfuse with pages of this size, and the smallest max_read that the kernel accepts. */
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
 *
 * Throws if that is less than a page of memory. For sendfile(2), splice(2) and mmap(2), the kernel asks for whole pages, and
 * takes a shorter reply for the end of the file.
 */
export async function measureReadBytes(launcher: Launcher, pageBytes: number): Promise<number> {
  const bytes = await probe(launcher).catch((thrown) => {
    // Every build fills a small page. If 9pfuse cannot mount at all, the real mount says why.
    if (pageBytes > READ_BYTES_MIN) throw thrown;
    return READ_BYTES_MIN;
  });
  if (bytes >= pageBytes) return bytes;
  throw new Exit(
    "failed",
    `This 9pfuse reads at most ${bytes} bytes at a time, and a page of memory has ${pageBytes} here, so copies would be cut ` +
      `short without an error. Mount without --with, or see ${PROGRAM_ROOT}/docs/reference/mounting.md#building-a-better-9pfuse`,
  );
}

async function probe(launcher: Launcher): Promise<number> {
  const folder = `${launcher.folder}/mount`;
  const service = new Service(new Engine(ZEROS as FileServer, { principals: new Principals() }), {
    poll: false,
  });
  try {
    await Deno.mkdir(folder);
    const address = service.listen(
      { net: "unix", path: `${launcher.folder}/9p` },
      { strict: false, identify: () => ({ name: "none", groups: new Set(), standing: "owner" }) },
    );
    await launcher.start({ address: formatAddress(address), folder });
    try {
      using file = await Deno.open(`${folder}/${FILE.name}`);
      // A build that fills the kernel's largest request returns the whole buffer, and so gets a limit that never applies.
      return await file.read(new Uint8Array(PROBE_BYTES)) ?? 0;
    } finally {
      await unmount(folder, true);
    }
  } finally {
    await service.stop();
    await Deno.remove(folder).catch(() => {});
  }
}
