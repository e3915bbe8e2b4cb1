import { createHash } from "node:crypto";
import { constants, open } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { isWithin, NineError, replaceFile, statIfThere } from "../../../os/mod.ts";
import { codeBelow, FILES_MAX, importedBy, languageOf, overlaps } from "./code_files.ts";
import { isInBin } from "./is_installed.ts";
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

/** Copies a program and the code that belongs to it. Throws EFBIG if that is too much. */
export async function copyProgram(
  program: Program,
  into: string,
): Promise<{ module: string; digest: string }> {
  const { source, read, write } = program;
  const { top, files } = await codeOf(program);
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
  const realTop = await Deno.realPath(top);
  const hashes = await mapConcurrently(files, FILES_AT_ONCE, async (file) => {
    const contents = file === source ? await Deno.readFile(file) : await readWithin(file, realTop);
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

/** The files, the program first, and the folder that the copy stands for. */
async function codeOf(
  { source, interpreter, read, write }: Program,
): Promise<{ top: string; files: string[] }> {
  const language = await languageOf(source, interpreter);
  const [granted] = [...read, ...write].filter((folder) => isWithin(dirname(source), folder))
    .sort((a, b) => b.length - a.length);
  let top = granted ?? dirname(source);
  const found = await importedBy(source, language);
  for (const folder of new Set(granted ? [granted, dirname(source)] : [])) {
    found.push(...await codeBelow(folder, language, write));
  }
  if (isInBin(source)) {
    const project = join(source, "../..");
    if (isWithin(top, project)) top = project;
    // A program may read the `lib` beside its `bin` without a grant.
    found.push(...await codeBelow(join(project, "lib"), interpreter ? language : /./, write));
  }
  return { top, files: [...new Set([source, ...found.filter((file) => statIfThere(file)?.isFile).sort()])] };
}

/** Undefined if a symlink leads out of the folder. The server may have made that link, to be given a copy of a private file. */
async function readWithin(path: string, realFolder: string): Promise<Uint8Array<ArrayBuffer> | undefined> {
  await using file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  if (!isWithin(await Deno.readLink(`/proc/self/fd/${file.fd}`), realFolder)) return undefined;
  return await file.readFile();
}
