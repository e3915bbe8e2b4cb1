import { GALLERY, galleryFolder } from "../../gallery/mod.ts";

/** Whether a module's output may depend on its random numbers. Most built-in ones draw them only for hash tables, and so need not wait for their input's hash. */
export function needsSeed({ name, path }: { name: string; path: string }, argv: readonly string[]): boolean {
  const isBuiltIn = GALLERY.some((builtIn) =>
    builtIn === name && path === `${galleryFolder(builtIn)}/module.wasm`
  );
  return !isBuiltIn || name === "js" || name === "sql" && argv.some((arg) => /random/i.test(arg));
}
