/** Keeps the translators that lux9.yaml pins installed. */
import { readdir, rm } from "node:fs/promises";
import { exists, ignoreErrno, NineError, reasonOf, replaceFile } from "../../os/mod.ts";
import { differences, FILE_LIST, sha256 } from "../../node/releases/manifest/mod.ts";
import { modulesFolder } from "../../node/home/mod.ts";
import { PIN_FILE, pinIn } from "../../node/config/schema/package_pins.ts";

/** The manifest first: without a module it has no effect. */
const FILES = ["manifest.yaml", "module.wasm"];

/** Throws unless the package is in the home with its hash, and would replace no translator of the owner's. */
export async function checkTranslator(home: string, name: string, folder: string): Promise<void> {
  const bytes = await ignoreErrno(["ENOENT"], Deno.readFile(`${home}/${folder}/lux9-package.json`));
  const files = bytes && sha256(bytes) === pinIn(folder)!.hash &&
    FILE_LIST.parse(JSON.parse(new TextDecoder().decode(bytes)).files);
  const isWhole = files && FILES.every((file) => files.some(({ path }) => path === file)) &&
    (await differences(`${home}/${folder}`, files)).length === 0;
  if (!isWhole) {
    throw new NineError(
      "ENOENT",
      `The package of ${name} is missing or altered: lux9 registry install fetches it`,
    );
  }
  const installed = `${modulesFolder(home)}/${name}`;
  if (exists(`${installed}/module.wasm`) && !exists(`${installed}/${PIN_FILE}`)) {
    throw new NineError(
      "EEXIST",
      `Another translator ${name} is installed: lux9 translator rm ${name} removes it`,
    );
  }
}

/** Installs the pinned translators, and removes those whose pin is gone. Returns why some could not be installed. */
export async function applyTranslators(
  home: string,
  pins: Readonly<Record<string, string>>,
): Promise<string[]> {
  const modules = modulesFolder(home);
  for (const name of await readdir(modules).catch(() => [])) {
    if (Object.hasOwn(pins, name) || !exists(`${modules}/${name}/${PIN_FILE}`)) continue;
    // Before the mark, so that a crash leaves no module that looks like the owner's.
    await rm(`${modules}/${name}/module.wasm`, { force: true });
    await rm(`${modules}/${name}`, { recursive: true });
  }
  const errors: string[] = [];
  for (const [name, folder] of Object.entries(pins)) {
    try {
      await checkTranslator(home, name, folder);
      await Deno.mkdir(`${modules}/${name}`, { recursive: true, mode: 0o755 });
      await put(`${modules}/${name}/${PIN_FILE}`, new TextEncoder().encode(folder));
      for (const file of FILES) {
        await put(`${modules}/${name}/${file}`, await Deno.readFile(`${home}/${folder}/${file}`));
      }
    } catch (thrown) {
      errors.push(reasonOf(thrown));
    }
  }
  return errors;
}

async function put(path: string, bytes: Uint8Array): Promise<void> {
  const present = await ignoreErrno(["ENOENT"], Deno.readFile(path));
  if (present && sha256(present) === sha256(bytes)) return;
  await replaceFile(path, bytes);
  await Deno.chmod(path, 0o644);
}
