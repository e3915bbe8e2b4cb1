/** Follows pip's "Requirements File Format" to the local files that decide which packages it installs. */
import { readdir } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { unescape } from "node:querystring";
import { statOf } from "../source_watch.ts";

export const REQUIREMENTS = "requirements.txt";
const NESTED_LIST = /^(?:-[rc]|--requirement|--constraint)[\s=]*(.+)/;
const WHEEL_FOLDER = /(?:^|\s)(?:-f|--find-links)[\s=]*("[^"]+"|'[^']+'|\S+)/g;
const WHEEL = /^(?:[\w.,[\]-]+\s*@\s*)?(.+?\.whl)/;

/** The folder's requirements.txt, the lists that it includes, and local wheels. Some may not exist. */
export async function requirementFiles(folder: string): Promise<string[]> {
  const constraints = Deno.env.get("PIP_CONSTRAINT")?.match(/\S+/g) ?? [];
  const lists = new Set([REQUIREMENTS, ...constraints].map((text) => pathOf(folder, text)));
  const wheels = new Set<string>();
  for (const list of lists) {
    for (const line of statOf(list)?.isFile ? linesOf(await Deno.readFile(list)) : []) {
      const nested = NESTED_LIST.exec(line)?.[1];
      if (nested) lists.add(pathOf(dirname(list), nested));
      const wheel = WHEEL.exec(line)?.[1];
      if (wheel) wheels.add(pathOf(folder, wheel));
      for (const [, text] of line.matchAll(WHEEL_FOLDER)) {
        const links = [pathOf(dirname(list), text), pathOf(folder, text)].find((path) =>
          statOf(path)?.isDirectory
        );
        for (const name of links ? (await readdir(links)).sort() : []) {
          if (name.endsWith(".whl")) wheels.add(join(links!, name));
        }
      }
    }
  }
  return [...lists, ...wheels];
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
