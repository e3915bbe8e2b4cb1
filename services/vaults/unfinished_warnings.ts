import type { VaultsHost } from "./vaults_host.ts";

/** Names the files that a volume's backup has as unfinished copies. They fail no sync, and the check only after a day. */
export async function unfinishedWarnings(host: VaultsHost, volume: string): Promise<string[]> {
  const folders = await host.folderReports(volume, []);
  return folders.flatMap(({ unfinished = [] }) => unfinished).map((path) =>
    `${path.slice(1)} is unfinished: a program was rewriting it, so it is stored as it was read. ` +
    "Its complete version follows once the program pauses"
  );
}
