import { dirname } from "node:path";

/** Writes a project. Objects become JSON. */
export function writeFiles(folder: string, files: Readonly<Record<string, string | object>>): void {
  for (const [name, contents] of Object.entries(files)) {
    Deno.mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
    const text = typeof contents === "string" ? contents : JSON.stringify(contents);
    Deno.writeTextFileSync(`${folder}/${name}`, text, { mode: 0o755 });
  }
}

/** A server whose file `text` has the default export of a module. */
export function serving(specifier: string): string {
  return `import text from "${specifier}"; import { files } from "lux9"; export default files({ text });`;
}
