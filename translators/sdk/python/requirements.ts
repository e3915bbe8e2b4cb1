/** Follows pip's "Requirements File Format" to the local files that decide which packages it installs. */
import { dirname, join, resolve } from "node:path";
import { unescape } from "node:querystring";
import { namesIn, statOf } from "../source_watch.ts";

export const REQUIREMENTS = "requirements.txt";
const NESTED_LIST = /^(?:-[rc]|--requirement|--constraint)[\s=]*(.+)/;
const WHEEL_FOLDER = /(?:^|\s)(?:-f|--find-links|-i|--(?:extra-)?index-url)[\s=]*("[^"]+"|'[^']+'|\S+)/g;
/** `./lib[extra]; marker`, `-e ../lib` or `lib @ file:///lib`. The groups are the option and the path. */
const LOCAL =
  /^((?:-e|--editable)[\s=]*)?(?:[\w.,[\]-]+\s*@\s*)?(.+?)(?:\[[^\]]*\])?(?:\s*;.*|\s+--.*|#.*)?$/;
const ARCHIVE = /\.(whl|zip|tgz|tar(\.\w+)?)$/;
/** A repository of this machine, unless the line names a commit. */
const LOCAL_REPOSITORY = /\b(git|hg|svn|bzr)\+file:(?!\S*@[\da-f]{40}\b)/;
/** What builds leave in a package's folder. */
const BUILT = /^(build|dist)$|\.egg-info$/;
const FILES_MAX = 10_000;

export interface Requirements {
  /** The folder's requirements.txt, the lists that it includes, and the files of local packages. Some may not exist. */
  readonly files: string[];
  /** Local packages whose changes a build could not follow. They fail a build, but not a watch for changes. */
  readonly problems: string[];
}

export async function requirementFiles(folder: string): Promise<string[]> {
  return (await requirementsOf(folder)).files;
}

export async function requirementsOf(folder: string): Promise<Requirements> {
  const wordsOf = (variable: string) => Deno.env.get(variable)?.match(/\S+/g) ?? [];
  const lists = new Set([REQUIREMENTS, ...wordsOf("PIP_CONSTRAINT")].map((text) => pathOf(folder, text)));
  const files = new Set<string>();
  const problems: string[] = [];

  async function addProject(path: string, top = path): Promise<void> {
    // A virtual environment is no part of the package.
    if (statOf(join(path, "pyvenv.cfg"))) return;
    for (const name of await namesIn(path)) {
      if (files.size > FILES_MAX) return;
      const below = join(path, name);
      if (!statOf(below)?.isDirectory) files.add(below);
      else if (!(BUILT.test(name) && (path === top || name.includes(".")))) await addProject(below, top);
    }
  }

  /** A local index has a folder for each package. */
  async function addWheels(path: string, isIndex: boolean): Promise<void> {
    for (const name of statOf(path)?.isDirectory ? await namesIn(path) : []) {
      if (name.endsWith(".whl") || name === "index.html") files.add(join(path, name));
      else if (isIndex) await addWheels(join(path, name), false);
    }
  }

  for (const text of wordsOf("PIP_FIND_LINKS")) await addWheels(pathOf(folder, text), false);
  for (const list of lists) {
    for (const line of statOf(list)?.isFile ? linesOf(await Deno.readFile(list)) : []) {
      const nested = NESTED_LIST.exec(line)?.[1];
      if (nested) lists.add(pathOf(dirname(list), nested));
      for (const [option, text] of line.matchAll(WHEEL_FOLDER)) {
        const links = [pathOf(dirname(list), text), pathOf(folder, text)].find((path) =>
          statOf(path)?.isDirectory
        );
        if (links) await addWheels(links, !/^\s*--?f/.test(option));
      }
      if (LOCAL_REPOSITORY.test(line)) {
        problems.push(
          `${list}: ${line} may change unnoticed. Write the path of its folder, or add @ and a commit's hash`,
        );
      }
      const [, editable, written] = LOCAL.exec(line) ?? [];
      if (written === undefined) continue;
      const path = pathOf(folder, written);
      if (ARCHIVE.test(path)) files.add(path);
      // pip takes a plain name for a package of the index, even if a folder has that name.
      if (!editable && !/^\.|\//.test(written)) continue;
      if (!["pyproject.toml", "setup.py"].some((name) => statOf(join(path, name)))) continue;
      await addProject(path);
      if (editable && path !== resolve(folder)) {
        problems.push(
          `${list}: ${line} only links to its folder, which a translator cannot read. Write ${written} without ${editable.trim()}: each build then has its present code`,
        );
      }
    }
  }
  if (files.size > FILES_MAX) {
    problems.push(
      `The local packages of ${
        join(folder, REQUIREMENTS)
      } have more than ${FILES_MAX} files. List their wheels instead`,
    );
  }
  return { files: [...lists, ...files], problems };
}

function linesOf(bytes: Uint8Array): string[] {
  // PowerShell writes the output of `pip freeze` in UTF-16.
  return new TextDecoder(bytes[0] === 0xff ? "utf-16le" : "utf-8").decode(bytes)
    .replace(/\\\r?\n/g, "")
    .replace(/\$\{([A-Z0-9_]+)\}/g, (all, name) => Deno.env.get(name) ?? all)
    .split(/\r\n?|\n/).map((line) => line.replace(/(^|\s)#.*/, "").trim());
}

function pathOf(folder: string, written: string): string {
  const text = written.replace(/^(["'])(.*)\1$/, "$2");
  return resolve(folder, text.startsWith("file:") ? unescape(text.replace(/^file:(\/\/)?/, "")) : text);
}
