import { orAborted } from "../../../lib/async/or_aborted.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import type { BackupFile } from "../backup_file.ts";
import { connect, isSameLocation, shareOf } from "../locations.ts";
import { folderName } from "../store/mod.ts";
import type { VaultsHost } from "../vaults_host.ts";
import { peekHead } from "../peek_head.ts";

/**
 * Completes the record of a vault that is being added, by what the vault contains. It finds the volume's folder, which has
 * another name if it comes from a vault node. If the head is known from another address, that memory applies here too.
 */
export async function recognize(
  host: VaultsHost,
  file: BackupFile,
  { known, paperKey, signal }: { known: readonly BackupFile[]; paperKey?: string; signal: AbortSignal },
): Promise<BackupFile> {
  const { place } = file;
  if ("node" in place) return file;
  const related = known.filter(({ id }) => id === file.id);
  const inUse = related.find((one) => !one.isRemoved && isSameLocation(one.place, place));
  if (inUse) return { ...file, folder: inUse.folder };
  const store = await connect(host, place, signal);
  try {
    const folders = await ignoreErrno(["ENOENT"], orAborted(store.folders(), signal)) ?? [];
    const share = shareOf(host.mesh(), file.volume);
    const names = [
      file.folder,
      ...related.map(({ folder }) => folder),
      ...share ? [folderName(share.id)] : [],
    ];
    let folder = names.find((name) => folders.includes(name));
    for (const other of folders) {
      if (folder !== undefined || paperKey === undefined) break;
      if ((await peekHead(host, { place, folder: other }, paperKey, signal))?.volume === file.id) {
        folder = other;
      }
    }
    if (folder === undefined) return file;
    const newest = (await ignoreErrno(["ENOENT"], orAborted(store.heads(folder), signal)))?.sort().at(-1);
    const source = related.find(({ volume, memory: { headName } }) =>
      volume === file.volume && headName && newest?.startsWith(headName)
    );
    return { ...file, folder, memory: source?.memory ?? file.memory, incarnation: source?.incarnation };
  } finally {
    store.close();
  }
}
