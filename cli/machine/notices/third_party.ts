/** The one file with the notices of all third-party code in a copy of Lux9. */
import { dirname, join } from "node:path";
import { DIST, PACKAGE_FOLDER } from "../../../node/releases/program/mod.ts";
import { exists } from "../../../os/mod.ts";
import { pinned } from "../../pins.ts";
import { filesBelow } from "../tools.ts";
import { formatNotice, licenceTexts, type Linked, parseNotice, textOf } from "./licences.ts";

/** It is in `dist/` with the other generated files, so that the rest of a copy still equals its source. */
export const NOTICES_FILE = `${DIST}/THIRD-PARTY-NOTICES.txt`;

const TEXT_CHARS_MIN = 400;
const INTRODUCTION =
  `This copy of Lux9 comes with the following third-party code: Deno, wasmtime, npm packages, and the libraries in the
modules of translators/gallery. Each is under the licence named with it. Where there is a choice, the one whose text is
numbered applies. A package that names its licence without a text has the standard text here.

Deno and wasmtime are their makers' builds. Their sources name the libraries that they contain:
https://github.com/denoland/deno and https://github.com/bytecodealliance/wasmtime.
A machine image also contains Debian's kernel and C library, whose notices are in its /usr/share/doc.`;

/** Reads only the copy, so a copy of a copy gets the same bytes. */
export async function writeNotices(folder: string): Promise<void> {
  const paths = filesBelow(folder);
  const manifests = paths.filter((path) => path === `${PACKAGE_FOLDER.exec(path)?.[0]}package.json`);
  const all = [
    ...await runtimesIn(folder),
    ...await Promise.all(manifests.map((path) => packageAt(join(folder, dirname(path))))),
    ...paths.filter((path) => /^translators\/gallery\/[^/]+\/NOTICE$/.test(path))
      .flatMap((path) => parseNotice(Deno.readTextFileSync(join(folder, path)))),
  ];
  const byName = new Map(all.map((one) => [`${one.name} ${one.version}`, one]));
  const sorted = [...byName.keys()].sort().map((name) => byName.get(name)!);
  Deno.mkdirSync(join(folder, DIST), { recursive: true });
  Deno.writeTextFileSync(join(folder, NOTICES_FILE), formatNotice(INTRODUCTION, sorted));
}

async function runtimesIn(folder: string): Promise<Linked[]> {
  const version = pinned("WASMTIME_VERSION");
  const text = join(folder, `.lux9/wasmtime-${version}/LICENSE`);
  // The library that LUX9_WASMTIME names comes without its text.
  const wasmtime = exists(text)
    ? await licenceTexts(dirname(text), "Apache-2.0", [])
    : ["See https://spdx.org/licenses/Apache-2.0.html and https://spdx.org/licenses/LLVM-exception.html."];
  return [
    {
      name: "Deno",
      version: pinned("DENO_VERSION"),
      licence: "MIT",
      texts: [textOf("MIT", ["the Deno authors"])],
    },
    { name: "wasmtime", version, licence: "Apache-2.0 WITH LLVM-exception", texts: wasmtime },
  ];
}

async function packageAt(folder: string): Promise<Linked> {
  const { name, version, license, author } = JSON.parse(Deno.readTextFileSync(join(folder, "package.json")));
  const holder: string = author?.name ?? author ?? `the authors of ${name}`;
  const texts = await licenceTexts(folder, `${license}`, [holder]);
  // Some packages only link to the text.
  if (texts.join("").length < TEXT_CHARS_MIN && /\bMIT\b/.test(license)) texts.push(textOf("MIT", [holder]));
  return { name, version, licence: license, texts };
}
