import { createHash } from "node:crypto";
import { constants, open } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { isWithin, NineError, replaceFile, statIfThere } from "../../../os/mod.ts";
import { codeBelow, FILES_MAX, importedBy, languageOf, overlaps } from "./code_files.ts";
import { isInBin, isInstalled } from "./is_installed.ts";
import { checkLinkable } from "./link_data.ts";

export interface Program {
  /** The program or script. */
  readonly source: string;
  readonly interpreter: string | undefined;
  /** The paths that the server is granted. */
  readonly read: readonly string[];
  readonly write: readonly string[];
}

const BYTES_MAX = 512 * 1024 * 1024;
const FILES_AT_ONCE = 8;
/** A granted path that takes more `..` from the code is no part of its project. */
const LEVELS_UP_MAX = 3;

/** Copies a program and the code that belongs to it. Throws EFBIG if that is too much. */
export async function copyProgram(
  program: Program,
  into: string,
  warn?: (text: string) => void,
): Promise<{ module: string; digest: string }> {
  const { source, read, write } = program;
  const { top, project, files } = await codeOf(program, warn);
  const bytes = files.reduce((sum, file) => sum + Deno.statSync(file).size, 0);
  if (files.length > FILES_MAX || bytes > BYTES_MAX) {
    throw new NineError(
      "EFBIG",
      `The code of ${source} in ${top} exceeds ${FILES_MAX} files or ${BYTES_MAX} bytes: give it a folder of its own, or install it`,
    );
  }
  await checkLinkable(
    files.map(dirname).filter((folder) => [...read, ...write].some((one) => isWithin(folder, one))),
  );
  // Below a `write` grant, the server could replace a granted folder by a link.
  const readable = [
    project,
    ...read.filter((path) => statIfThere(path) && !write.some((one) => isWithin(path, one))),
  ];
  const realFolders = await Promise.all(readable.map((path) => Deno.realPath(path)));
  const hashes = await mapConcurrently(files, FILES_AT_ONCE, async (file) => {
    const contents = file === source ? await Deno.readFile(file) : await readWithin(file, realFolders);
    if (contents === undefined) return undefined;
    const copy = join(into, relative(top, file));
    await replaceFile(copy, contents);
    await Deno.chmod(copy, 0o700);
    return new Uint8Array(await crypto.subtle.digest("SHA-256", contents));
  });
  const hash = createHash("sha256");
  for (const [i, file] of files.entries()) {
    if (hashes[i]) hash.update(`${relative(top, file)}\0`).update(hashes[i]);
  }
  // The copy will link to the data there, so the same code in another folder needs another copy.
  if (overlaps(top, [...read, ...write])) hash.update(top);
  return { module: join(into, relative(top, source)), digest: hash.digest("hex") };
}

/** The files, the program first. The copy stands for `top`, which spans the program's `project` and the granted paths near it. */
async function codeOf(
  { source, interpreter, read, write }: Program,
  warn?: (text: string) => void,
): Promise<{ top: string; project: string; files: string[] }> {
  const language = await languageOf(source, interpreter);
  const [granted] = [...read, ...write].filter((folder) => isWithin(dirname(source), folder))
    .sort((a, b) => b.length - a.length);
  let project = granted ?? dirname(source);
  const nearby = join(dirname(source), "../".repeat(LEVELS_UP_MAX), ".");
  const neighbours = (granted || isInBin(source) ? [...read, ...write] : [])
    .filter((path) => isWithin(path, nearby) && !isWithin(path, project) && !isInstalled(path));
  const libraries = neighbours.filter((path) => !write.some((one) => isWithin(path, one)));
  const found = await importedBy(source, language, libraries, write, warn);
  for (const folder of new Set(granted ? [granted, dirname(source)] : [])) {
    found.push(...await codeBelow(folder, language, write, warn));
  }
  if (isInBin(source)) {
    const prefix = join(source, "../..");
    if (isWithin(project, prefix)) project = prefix;
    // A program may read the `lib` beside its `bin` without a grant.
    found.push(...await codeBelow(join(prefix, "lib"), interpreter ? language : /./, write, warn));
  }
  let top = project;
  while (!neighbours.every((path) => isWithin(path, top))) top = dirname(top);
  return {
    top,
    project,
    files: [...new Set([source, ...found.filter((file) => statIfThere(file)?.isFile).sort()])],
  };
}

/** Undefined if a symlink leads out of the folders. The server may have made that link, to be given a copy of a private file. */
async function readWithin(
  path: string,
  realFolders: readonly string[],
): Promise<Uint8Array<ArrayBuffer> | undefined> {
  await using file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const real = await Deno.readLink(`/proc/self/fd/${file.fd}`);
  if (!realFolders.some((folder) => isWithin(real, folder))) return undefined;
  return await file.readFile();
}
