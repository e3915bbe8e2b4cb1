/** Lists the built-in translators and their parameters, from their manifests. */
import { GALLERY, galleryFolder } from "../../translators/gallery/mod.ts";
import { type Parameter, parseManifest } from "../../translators/manifest/mod.ts";
import { table } from "./table.ts";

export function translatorTable(): string {
  const rows = GALLERY.map((name) => {
    const file = `${galleryFolder(name)}/manifest.yaml`;
    const { description, parameters } = parseManifest(Deno.readTextFileSync(file), file);
    const link = `[\`${name}\`](../../translators/gallery/${name}/manifest.yaml)`;
    return [link, description ?? "", parameters.map(formatParameter).join(", ")];
  });
  return table(["Translator", "Output", "Parameters, with defaults and choices"], rows);
}

function formatParameter({ name, default: value, values }: Parameter): string {
  const setting = value === undefined ? name : `${name}=${value}`;
  return `\`${setting}\`${values === undefined ? "" : ` (${values.join("/")})`}`;
}
