import anyAscii from "any-ascii";
import { basename } from "node:path";
import { backupNameOf, volumeNameOf } from "./default_place.ts";

/** The name of a folder's new volume. Such names are ASCII, so `Документы` gives `Dokumenty`. It leaves room for a number. */
export function newVolumeNameOf(folder: string): string {
  return volumeNameOf(folder) || backupNameOf(anyAscii(basename(folder)).replaceAll("/", "-"));
}
