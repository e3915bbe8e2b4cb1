import { randomBytes } from "node:crypto";
import { secretInPem, signingKey } from "../../../lib/signing/mod.ts";
import { FULL_BYTES, Objects } from "../../../services/vaults/objects/objects.ts";
import { findHead, OpenVault } from "../../../services/vaults/objects/open_vault.ts";
import { identityOf, packCatalog, seal } from "../../../services/vaults/format/mod.ts";
import { FolderStore, GROUPS } from "../../../services/vaults/store/mod.ts";
import { TestNode } from "../../support/node.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { peakMegabytesOf } from "../cost.ts";
import { timed } from "./shell.ts";

const CHUNKS_OF_PACK = 64;
const PACKS_OF_PART = 1024;

/** A node's memory while it writes and reads through a bound: with a small catalog, and with a made-up one of 1 TiB. */
export async function measureCatalog(root: string, scale: number): Promise<void> {
  const home = `${root}/home`;
  await Deno.mkdir(home, { mode: 0o700 });
  async function inNode(title: string, first: string): Promise<void> {
    await using node = await TestNode.start({ home, data: "volume", launcher: await bundledLauncher() });
    for (
      const script of [
        first,
        "head -c 50MB /dev/urandom > file; lux9 put file /data/file; lux9 vault sync; lux9 cat /data/file | cmp - file",
      ]
    ) {
      const sec = await timed(root, script, { home });
      console.log(
        `${title}, ${script === first ? "first update" : "50 MB written and read"}: ${
          sec.toFixed(1)
        } s, peak ${peakMegabytesOf(node.pid).toFixed(0)} MB`,
      );
    }
  }
  await inNode("small catalog", "lux9 vault add data ./usb --key key; lux9 volume cache data 20MB");
  await makeUpPacks(
    `${root}/usb`,
    secretInPem(await Deno.readTextFile(`${home}/vaults/key`)),
    2 ** 40 * scale,
  );
  await inNode("1 TiB, not indexed", "lux9 vault sync");
  await inNode("1 TiB", "lux9 vault sync");
}

/** The packs are hard links to one sealed object, so that audits find them sound. */
async function makeUpPacks(usb: string, secret: Uint8Array, bytes: number): Promise<void> {
  const store = new FolderStore(usb);
  const [folder] = await store.folders();
  await store.lock(folder, "write");
  const { head } = (await findHead(store, [identityOf(secret)])).opened!;
  const objects = new Objects(store);
  const { ref, sealed } = seal(new Uint8Array(FULL_BYTES));
  for (const group of GROUPS) {
    Deno.mkdirSync(`${usb}/${folder}/${group}`, { recursive: true });
    Deno.writeFileSync(`${usb}/${group}`, sealed);
  }
  for (let left = bytes / FULL_BYTES; left > 0; left -= PACKS_OF_PART) {
    const packs = Array.from({ length: PACKS_OF_PART }, () => {
      const name = randomBytes(16).toString("hex");
      const ids = randomBytes(32 * CHUNKS_OF_PACK).toString("latin1");
      Deno.linkSync(`${usb}/${name[0]}`, `${usb}/${folder}/${name[0]}/${name}`);
      return {
        ref: { ...ref, name },
        chunks: Array.from(
          { length: CHUNKS_OF_PACK },
          (_, i) => ({ id: ids.slice(32 * i, 32 * i + 32), length: FULL_BYTES / CHUNKS_OF_PACK }),
        ),
      };
    });
    head.catalog.push(await objects.write(packCatalog(packs)));
  }
  await new OpenVault(objects, head, {
    secret,
    key: signingKey(secret).publicKey.toHex(),
    onCommit: () => Promise.resolve(),
  }).commit({});
  store.close();
}
