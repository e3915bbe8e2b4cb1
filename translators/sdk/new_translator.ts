import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { exists, NineError } from "../../os/mod.ts";
import { type LanguageName, LANGUAGES } from "./languages.ts";
import { DECLARATIONS, writeDeclarations } from "./script/declarations.ts";

const TEMPLATES = fileURLToPath(new URL("templates/", import.meta.url));
/** Stands for the name in every file of a template. */
const PLACEHOLDER = "__NAME__";
/** Files that npm would leave out of the package, or that Deno would take for Lux9's own, have other names in the templates. */
const RENAMED = new Map([
  ["gitignore", ".gitignore"],
  ["main.ts.txt", "main.ts"],
  ["deno.json.txt", "deno.json"],
]);

/** A template other than the plain one. Its folders KIND and LANGUAGE-KIND are laid over the language's folder. */
export type TemplateKind = "tree" | "inverse";

/** The name of a translator, as manifests have it; EINVAL says what is allowed. */
function checkTranslatorName(name: string): void {
  if (!/^[a-z][a-z0-9-]{0,31}$/.test(name)) {
    throw new NineError(
      "EINVAL",
      `${
        JSON.stringify(name)
      } is not a translator name: write 1 to 32 characters of a-z, 0-9 and hyphen, starting with a letter`,
    );
  }
}

/**
 * Makes `folder` with the source of a translator, ready to build and test, and says which files it made.
 * EEXIST where there is something already: nothing is overwritten.
 */
export async function newTranslator(
  folder: string,
  name: string,
  language: LanguageName,
  kind?: TemplateKind,
): Promise<readonly string[]> {
  checkTranslatorName(name);
  if (!Object.hasOwn(LANGUAGES, language)) {
    throw new NineError(
      "EINVAL",
      `There is no template for ${language}, only for ${Object.keys(LANGUAGES).join(", ")}`,
    );
  }
  if (kind !== undefined && !exists(join(TEMPLATES, `${language}-${kind}`))) {
    throw new NineError("EINVAL", `There is no ${kind} template for ${language}`);
  }
  await makeEmptyFolder(folder);
  const sources = new Map<string, string>();
  for (const layer of kind === undefined ? [language] : [language, kind, `${language}-${kind}`]) {
    await findFiles(join(TEMPLATES, layer), "", sources);
  }
  for (const [file, source] of sources) {
    const text = (await Deno.readTextFile(source)).replaceAll(PLACEHOLDER, name);
    await Deno.mkdir(dirname(join(folder, file)), { recursive: true });
    await Deno.writeTextFile(join(folder, file), text, { createNew: true });
  }
  if (language !== "ts") return [...sources.keys()].sort();
  await writeDeclarations(folder);
  return [...sources.keys(), DECLARATIONS].sort();
}

async function makeEmptyFolder(folder: string): Promise<void> {
  await Deno.mkdir(folder, { recursive: true });
  for await (const { name } of Deno.readDir(folder)) {
    throw new NineError(
      "EEXIST",
      `${folder} is not empty (${name} is in it): choose another folder, or empty it`,
    );
  }
}

/** Adds the files below a folder of a template to `sources`, by the paths that they get. */
async function findFiles(template: string, path: string, sources: Map<string, string>): Promise<void> {
  for await (const { name, isDirectory } of Deno.readDir(join(template, path))) {
    if (isDirectory) await findFiles(template, join(path, name), sources);
    else sources.set(join(path, RENAMED.get(name) ?? name), join(template, path, name));
  }
}
