import anyAscii from "any-ascii";
import { basename } from "node:path";

/** The name of a folder's new volume. Such names are ASCII, so `Фото 2024` gives `Foto-2024`. */
export function newVolumeNameOf(folder: string): string {
  return nameFrom(anyAscii(basename(folder))) || "folder";
}

/** The name of a new backup folder's volume. It leaves room for a number, which is added if the name is in use. */
export function backupNameOf(folder: string): string {
  return newVolumeNameOf(folder).slice(0, 60);
}

/** The name that releases up to 0.7.0 gave to a folder's backup, and that vaults still have. It lacks all letters outside ASCII. */
export function earlierBackupNameOf(folder: string): string {
  return nameFrom(basename(folder)).slice(0, 60) || "folder";
}

function nameFrom(words: string): string {
  return words.replace(/[^A-Za-z0-9._-]+/g, "-").replace(/^[^A-Za-z0-9]+/, "").slice(0, 64);
}
