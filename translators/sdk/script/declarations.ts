import { join } from "node:path";
import { unless } from "../../../os/mod.ts";
import { type Parameter, parseManifest } from "../../manifest/mod.ts";

export const DECLARATIONS = "lux9.d.ts";

/** Brings a folder's lux9.d.ts up to date with its manifest, and returns the manifest's parameters. */
export async function writeDeclarations(folder: string): Promise<readonly Parameter[]> {
  const manifest = join(folder, "manifest.yaml");
  const source = await unless(["ENOENT"], Deno.readFile(manifest));
  const parameters = source === undefined ? [] : parseManifest(source, manifest).parameters;
  const fields = parameters.length === 0 ? "" : `\n${parameters.map(fieldOf).join("")}  `;
  const template = await Deno.readTextFile(new URL("./lux9.d.txt", import.meta.url));
  const text = template.replace("__PARAMETERS__", () => fields);
  const path = join(folder, DECLARATIONS);
  if (await unless(["ENOENT"], Deno.readTextFile(path)) !== text) await Deno.writeTextFile(path, text);
  return parameters;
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
