import { shellWord } from "../../../lib/text/shell_word.ts";
import { authorOf } from "../../../state/tree/mod.ts";
import type { Backup } from "../backup/backup.ts";
import { shareOf } from "../locations.ts";

/**
 * Call before a vault is added. The result gives a warning if the vault has changed the volume's files since. Outside a mesh that may
 * be a surprise: after a restore from a clean disk, a second vault still has the damage, as later changes.
 */
export async function watchForNews(backup: Backup): Promise<(() => Promise<string[]>) | undefined> {
  const { host, file: { volume } } = backup;
  const store = await backup.replica();
  if (store === undefined || shareOf(host.mesh(), volume)) return undefined;
  const recordsOfOthers = () => {
    const self = authorOf(store.index.meta("incarnation") as Uint8Array);
    return store.index.authors().reduce((sum, { author, number }) => author === self ? sum : sum + number, 0);
  };
  await store.lag();
  const records = recordsOfOthers();
  const from = store.index.seq;
  return async () => {
    await store.lag();
    const { changes, seq } = store.index;
    if (recordsOfOthers() === records || !changes.files({ from, to: seq }).some((page) => page.length > 0)) {
      return [];
    }
    const name = shellWord(volume);
    return [
      `The vault had later changes, which are now in the volume. The files from before are in /snap/${name}/@${from}`,
    ];
  };
}
