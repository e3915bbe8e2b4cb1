import { openSqlite } from "../../../lib/sqlite.ts";
import { chunkIds, decodeDescriptor, type IdOf, isSameId } from "../../../state/chunks/mod.ts";
import type { LackingFiles } from "../../../state/clone/mod.ts";
import { IndexWriter, metaOf, nodesIn } from "../../../state/store/mod.ts";
import type { Piece } from "../../../state/sync/mod.ts";
import { DATABASE } from "../../../state/volume/mod.ts";
import { keyOf, OpenPacks, type OpenVault, partsOf } from "../objects/mod.ts";
import { hasListedChunks } from "./adopt_packs.ts";

/**
 * For a closed replica without contents: the size of its files, and those that the vault cannot give. Unless it `readsAll`,
 * it follows the lists only in a vault that is known to lack something. An interrupted check has read the objects in `checked`.
 */
export async function checkContents(
  vault: OpenVault,
  folder: string,
  readsAll: boolean,
  checked: ReadonlySet<string>,
): Promise<{ bytes: number; lacking: LackingFiles }> {
  using db = openSqlite(`${folder}/${DATABASE}`, { readOnly: true });
  const chunks = await vault.chunks();
  const idOf = chunkIds(metaOf(db, "key") as Uint8Array);
  if (readsAll) await verifyPacks(vault, idOf, checked);
  await vault.audit(readsAll ? Infinity : 0, new Set(vault.head.damaged));
  const followsLists = readsAll || vault.objects.damage.size + vault.head.lacking.length > 0;

  async function isStored(piece: Piece, entered: Set<string>): Promise<boolean> {
    if (piece.depth === 0 || !followsLists || entered.has(keyOf(piece.id))) {
      if (chunks.placesOf(piece.id).length > 0) return true;
      // Most chunks of a changed pack are whole.
      const salvaged = await chunks.read(piece.id);
      return salvaged !== undefined && isSameId(idOf(salvaged), piece.id);
    }
    entered.add(keyOf(piece.id));
    const list = await chunks.read(piece.id);
    for (const part of list ? partsOf(list, piece) : []) if (!await isStored(part, entered)) return false;
    return list !== undefined;
  }

  const index = new IndexWriter(db);
  const paths = [] as string[];
  let bytes = 0;
  for (const { ino, nlink, content } of nodesIn(db)) {
    if (content === null || nlink === 0) continue;
    const { id, depth, size } = decodeDescriptor(content);
    bytes += size;
    // A text that the replica has merged itself is in no vault.
    if (
      id === undefined || await isStored({ id, depth, size }, new Set()) ||
      db.prepare("SELECT 1 FROM chunk WHERE id = ?").get(id) && chunks.catalog.placesOf(id).length === 0
    ) continue;
    paths.push(index.pathOf(ino) ?? `file ${ino}`);
  }
  return { bytes, lacking: { count: paths.length, paths: paths.sort() } };
}

/** Notes each pack as damaged whose chunks are not those that the catalog lists. */
async function verifyPacks(vault: OpenVault, idOf: IdOf, checked: ReadonlySet<string>): Promise<void> {
  const { catalog } = await vault.chunks();
  const open = new OpenPacks(catalog);
  const byName = new Map(catalog.packs.map((pack) => [pack.name, pack]));
  for await (const pack of catalog.listings((name) => !checked.has(name))) {
    const opened = await open.read(byName.get(pack.ref.name)!);
    if (opened?.isAuthentic && !hasListedChunks(opened.bytes, pack, idOf)) {
      vault.objects.damage.set(pack.ref.name, "changed");
    }
  }
}
