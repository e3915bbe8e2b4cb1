import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { ignoreErrno } from "../../../os/mod.ts";
import { type Parameter, parseManifest } from "../../manifest/mod.ts";

export const DECLARATIONS = "lux9.d.ts";

/** Brings a folder's lux9.d.ts up to date with its manifest, and returns the manifest's parameters. */
export async function writeDeclarations(folder: string): Promise<readonly Parameter[]> {
  const parameters = await readParameters(folder);
  const fields = parameters.length === 0 ? "" : `\n${parameters.map(fieldOf).join("")}  `;
  const text = await declarationsWith(fields);
  const path = join(folder, DECLARATIONS);
  if (await ignoreErrno(["ENOENT"], Deno.readTextFile(path)) !== text) await Deno.writeTextFile(path, text);
  return parameters;
}

/** The parameters in a folder's manifest. */
export async function readParameters(folder: string): Promise<readonly Parameter[]> {
  const manifest = join(folder, "manifest.yaml");
  const source = await ignoreErrno(["ENOENT"], Deno.readFile(manifest));
  return source === undefined ? [] : parseManifest(source, manifest).parameters;
}

/** Writes the types and the deno.json for a script that has no project, and returns the path of the latter. */
export async function writeLoneConfig(
  folder: string,
  imports: Record<string, string>,
  { noImplicitAny = false } = {},
): Promise<string> {
  await Deno.writeTextFile(join(folder, DECLARATIONS), await loneDeclarations());
  const compilerOptions = { lib: ["esnext"], types: [`./${DECLARATIONS}`], noImplicitAny };
  await Deno.writeTextFile(join(folder, "deno.json"), JSON.stringify({ compilerOptions, imports }));
  return join(folder, "deno.json");
}

/** A lone script may name a copy of the types for its editor. This entry of the import map keeps them from being declared twice. */
export async function declarationsImport(folder: string): Promise<Record<string, string>> {
  return { [pathToFileURL(join(await Deno.realPath(folder), DECLARATIONS)).href]: `./${DECLARATIONS}` };
}

/** The types for a script that has no manifest. */
export function loneDeclarations(): Promise<string> {
  return declarationsWith("[name: string]: string");
}

async function declarationsWith(fields: string): Promise<string> {
  const template = await Deno.readTextFile(new URL("./lux9.d.txt", import.meta.url));
  return template.replace("__PARAMETERS__", () => fields);
}

/** The type of its value in JavaScript. */
export function typeOf({ type }: Parameter): "string" | "number" | "boolean" {
  return type === "integer" ? "number" : type;
}

function fieldOf(parameter: Parameter): string {
  const { name, description, values } = parameter;
  const type = typeOf(parameter);
  const union = type === "string"
    ? values?.map((value) => JSON.stringify(String(value))).join(" | ")
    : undefined;
  const comment = description ? `    /** ${description.replaceAll("*/", "* /").trim()} */\n` : "";
  const key = name.includes("-") ? JSON.stringify(name) : name;
  return `${comment}    ${key}${parameter.default === undefined ? "?" : ""}: ${union ?? type};\n`;
}
