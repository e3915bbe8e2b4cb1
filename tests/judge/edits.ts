/** What programs do to the files of a folder. Each edit returns its description. */
import { Buffer } from "node:buffer";
import { dirname, extname } from "node:path";
import type { Folder } from "./folder.ts";
import type { Random } from "./random.ts";

/** Lux9 treats files above 1 MiB differently, above all in thin folders. */
const LARGE_BYTES_MIN = 1_100_000;
const SMALL_BYTES_MIN = 100;
const FIRST_SECONDS = 1_700_000_000;

const ALBUMS = /^album-\d+$/;
/** Photos are large and thumbnails are small. Both have old times in whole seconds, as after an import from a camera. */
const PHOTOS = /\.jpg$/;
const THUMBNAILS = /\.png$/;
const NOTES = /\.txt$/;

export const EDITS: Readonly<Record<string, (folder: Folder, random: Random) => string>> = {
  save,
  delete: deleteFiles,
  rewrite,
  rename,
  "rename-directory": renameDirectory,
  retag,
  "replace-directory": replaceDirectory,
  ignore,
};

let namesMade = 0;

/** No name is used twice, so a name in Lux9's output can mean only one file. */
export function newName(stem: string, extension = ""): string {
  return `${stem}-${++namesMade}${extension}`;
}

export function fill(folder: Folder, random: Random): void {
  for (const album of [newName("album"), newName("album")]) {
    folder.makeDirectory(album);
    folder.makeDirectory(`${album}/${newName("empty")}`);
    folder.link(`${album}/${newName("link")}`, "../elsewhere");
    for (const extension of [".jpg", ".jpg", ".png", ".txt", ".txt"]) {
      create(folder, random, album, extension);
    }
  }
}

function create(folder: Folder, random: Random, directory: string, extension: string): string {
  const path = `${directory}/${newName("file", extension)}`;
  overwrite(folder, random, path);
  return path;
}

function overwrite(folder: Folder, random: Random, path: string): void {
  const bytesMin = PHOTOS.test(path) ? LARGE_BYTES_MIN : SMALL_BYTES_MIN;
  const seconds = NOTES.test(path) ? undefined : FIRST_SECONDS + random.below(10_000_000);
  folder.write(path, random.bytes(bytesMin + random.below(50_000)), seconds);
}

/** Creates a file, overwrites a photo, and saves a note by way of a temporary file, as editors do. */
export function save(folder: Folder, random: Random): string {
  const photo = random.pick(folder.paths(PHOTOS));
  const note = random.pick(folder.paths(NOTES));
  overwrite(folder, random, photo);
  folder.rename(create(folder, random, dirname(note), ".txt"), note);
  const created = create(folder, random, random.pick(folder.paths(ALBUMS)), random.pick([".jpg", ".txt"]));
  return `overwrite ${photo}, save ${note}, create ${created}`;
}

/** It also creates a file of the same kind, so that the other edits always find one. */
export function deleteFiles(folder: Folder, random: Random): string {
  const path = random.pick(folder.paths(random.pick([PHOTOS, NOTES])));
  folder.removeFile(path);
  return `delete ${path}, create ${create(folder, random, dirname(path), extname(path))}`;
}

function rewrite(folder: Folder, random: Random): string {
  const paths = [PHOTOS, THUMBNAILS].map((kind) => random.pick(folder.paths(kind)));
  for (const path of paths) patch(folder, random, path);
  return `rewrite ${paths.join(" and ")} in place, with the same size and time`;
}

function patch(folder: Folder, random: Random, path: string): void {
  const bytes = random.bytes(16);
  const size = PHOTOS.test(path) ? LARGE_BYTES_MIN : SMALL_BYTES_MIN;
  folder.patch(path, random.below(size - bytes.length), bytes);
}

function rename(folder: Folder, random: Random): string {
  const source = random.pick(folder.paths(random.pick([PHOTOS, NOTES])));
  const target = `${random.pick(folder.paths(ALBUMS))}/${newName("renamed", extname(source))}`;
  folder.rename(source, target);
  const draw = random.deck(folder.paths(PHOTOS));
  const first = draw();
  const second = draw();
  const aside = newName("aside");
  folder.rename(first, aside);
  folder.rename(second, first);
  folder.rename(aside, second);
  return `rename ${source} to ${target}, swap ${first} and ${second}`;
}

function renameDirectory(folder: Folder, random: Random): string {
  const source = random.pick(folder.paths(ALBUMS));
  const target = newName("album");
  folder.rename(source, target);
  return `rename ${source} to ${target}`;
}

/** A tag editor writes into a file's padding, keeps its time, and names the file after its tags. */
function retag(folder: Folder, random: Random): string {
  return [PHOTOS, THUMBNAILS].map((kind) => {
    const source = random.pick(folder.paths(kind));
    const target = `${dirname(source)}/${newName("tagged", extname(source))}`;
    patch(folder, random, source);
    folder.rename(source, target);
    return `rewrite ${source} with the same size and time, and rename it to ${target}`;
  }).join("; ");
}

function replaceDirectory(folder: Folder, random: Random): string {
  const photo = random.pick(folder.paths(PHOTOS));
  const album = dirname(photo);
  folder.replace(album, () => {
    patch(folder, random, photo);
    create(folder, random, album, ".txt");
  });
  return `replace ${album} by a copy with a new file, in which ${photo} differs but has the same size and time`;
}

function ignore(folder: Folder, random: Random): string {
  const directory = `${random.pick(folder.paths(ALBUMS))}/${newName("build")}`;
  folder.makeDirectory(directory);
  return nestRules(folder, random, directory);
}

/** Writes a rule that ignores a new file in `directory`, and a rule in a subdirectory that takes another file back in. */
export function nestRules(folder: Folder, random: Random, directory: string): string {
  const extension = newName(".raw");
  const deeper = `${directory}/${newName("chosen")}`;
  const ignored = newName("ignored", extension);
  const kept = newName("kept", extension);
  folder.write(`${directory}/.lux9ignore`, Buffer.from(`*${extension}\n`));
  folder.makeDirectory(deeper);
  folder.write(`${deeper}/.lux9ignore`, Buffer.from(`!${kept}\n`));
  folder.write(`${directory}/${ignored}`, random.bytes(SMALL_BYTES_MIN));
  folder.write(`${deeper}/${kept}`, random.bytes(SMALL_BYTES_MIN));
  folder.ignoredBy.set(ignored, `*${extension}`);
  return `ignore *${extension} in ${directory}, except for ${deeper}/${kept}, and create ${ignored}`;
}
