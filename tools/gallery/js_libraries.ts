/** The npm packages behind some globals of the module js. It carries them as source, and runs each at its first use. */
import { join } from "node:path";
import { licenceTexts, type Linked } from "../../cli/machine/notices/licences.ts";
import { type Place, run } from "./place.ts";

/** With their dependencies, so that each build has the same code. */
const PACKAGES: Readonly<Record<string, string>> = {
  "@noble/hashes": "2.5.1",
  "pako": "3.0.3",
  "punycode": "2.3.1",
  "tr46": "5.1.1",
  "web-streams-polyfill": "4.5.1",
  "webidl-conversions": "7.0.0",
  "whatwg-url": "14.2.0",
};
/** In the order of translators/gallery/js/runtime/web/library.ts. */
const ENTRIES = [
  'export { URL, URLSearchParams } from "whatwg-url";',
  'export { toASCII } from "./node_modules/tr46/index.js";',
  'export * from "web-streams-polyfill";',
  'export { Deflate, Inflate } from "pako";',
  'export { sha1 } from "@noble/hashes/legacy.js"; export { sha256, sha384, sha512 } from "@noble/hashes/sha2.js";',
];

/** Each library is a function of `module` and `require`, and ends with a NUL. */
export async function librariesText({ work }: Place): Promise<string> {
  const folder = join(work, "js-libraries");
  await Deno.mkdir(folder, { recursive: true });
  await Deno.writeTextFile(
    join(folder, "package.json"),
    JSON.stringify({ dependencies: { ...PACKAGES, esbuild: "0.25.5" } }),
  );
  await run(["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"], folder);
  let text = "";
  for (const entry of ENTRIES) {
    await Deno.writeTextFile(join(folder, "entry.js"), entry);
    const flags = [
      "--bundle",
      "--format=cjs",
      "--minify",
      "--keep-names",
      "--legal-comments=none",
      "--external:tr46",
    ];
    text += `(function (module, require) {${await run([
      join(folder, "node_modules/.bin/esbuild"),
      "entry.js",
      ...flags,
    ], folder)}})\0`;
  }
  return text;
}

export function noticesOfLibraries({ work }: Place): Promise<Linked[]> {
  return Promise.all(
    Object.entries(PACKAGES).map(async ([name, version]) => {
      const folder = join(work, "js-libraries/node_modules", name);
      const { license: licence } = JSON.parse(await Deno.readTextFile(join(folder, "package.json")));
      return { name, version, licence, texts: await licenceTexts(folder, licence, []) };
    }),
  );
}
