import type { Configuration } from "../../../node/config/mod.ts";
import type { FolderEntry } from "../settings.ts";

/** The backup folders that a volume had when it last had any folder, according to the kept generations of lux9.yaml. */
export function formerBackupFolders(configuration: Configuration, volume: string): FolderEntry[] {
  for (const { number } of configuration.generations.index.generations.toReversed()) {
    const entries = foldersIn(configuration, number).filter(({ path }) => path === `/vol/${volume}`);
    if (entries.length > 0) return entries.filter(({ backup }) => backup);
  }
  return [];
}

function foldersIn(configuration: Configuration, generation: number): readonly FolderEntry[] {
  try {
    const text = configuration.generations.contentsOf(generation);
    return text?.length ? (configuration.parse(text) as { folders?: FolderEntry[] }).folders ?? [] : [];
  } catch {
    // That generation is damaged, or belongs to a later version.
    return [];
  }
}
