import { readdir, rm } from "node:fs/promises";
import { z } from "zod";
import { PIN_FILE, PUBLISHER_FILE } from "../../node/config/schema/package_pins.ts";
import { hashFile, parseJson } from "../../node/releases/manifest/mod.ts";
import { exists, ignoreErrno, NineError, replaceFile, syncFile } from "../../os/mod.ts";
import { joinClock, parseManifest } from "../../translators/manifest/mod.ts";
import { builtInFolder } from "../translators/built_in_modules.ts";

const MARK = z.object({
  node: z.string(),
  key: z.string(),
  /** The hash of the package; empty until it is installed whole. */
  package: z.string(),
  /** The hashes that module.wasm may have. With any other, the owner has replaced it. */
  modules: z.array(z.string()),
});
type Mark = z.infer<typeof MARK>;

/** The installed translators that came from a publisher. Each has a mark in its folder. The caller makes one change at a time. */
export class ReceivedModules {
  constructor(readonly folder: string) {}

  async marks(): Promise<Map<string, Mark>> {
    const marks = new Map<string, Mark>();
    for (const name of await readdir(this.folder)) {
      const mark = await this.markOf(name);
      if (mark) marks.set(name, mark);
    }
    return marks;
  }

  async markOf(name: string): Promise<Mark | undefined> {
    const file = `${this.folder}/${name}/${PUBLISHER_FILE}`;
    return await Deno.readFile(file).then((bytes) => parseJson(MARK, bytes, file)).catch(() => undefined);
  }

  async isCurrent(name: string, key: string, hash: string): Promise<boolean> {
    const mark = await this.markOf(name);
    return mark?.key === key && mark.package === hash && exists(`${this.folder}/${name}/module.wasm`);
  }

  /** Throws EEXIST unless the name is free, or this publisher's. */
  async requireFree(name: string, key: string): Promise<void> {
    const mark = await this.markOf(name);
    if (builtInFolder(name)) throw new NineError("EEXIST", `${name} is built in, and stays`);
    if (await this.#isLocal(name)) {
      throw new NineError("EEXIST", `the node's own ${name} stays, until lux9 translator rm ${name} there`);
    }
    if (mark && mark.key !== key) {
      throw new NineError("EEXIST", `the ${name} that ${mark.node} publishes stays`);
    }
  }

  /** Moves the files of a fetched package into place. */
  async install(name: string, fetched: string, origin: Omit<Mark, "modules">): Promise<void> {
    await this.requireFree(name, origin.key);
    const clock = await ignoreErrno(["ENOENT"], Deno.readTextFile(`${fetched}/clock`));
    if (clock !== undefined) {
      const path = `${fetched}/manifest.yaml`;
      await replaceFile(path, joinClock(await Deno.readTextFile(path), clock));
      await Deno.chmod(path, 0o644);
    }
    const manifest = parseManifest(await Deno.readFile(`${fetched}/manifest.yaml`));
    const hash = (await hashFile(`${fetched}/module.wasm`))?.sha256;
    if (manifest.name !== name || !hash) {
      throw new NineError("EINVAL", `The package ${name} holds no translator of that name`);
    }
    const folder = `${this.folder}/${name}`;
    const write = (mark: Mark) => replaceFile(`${folder}/${PUBLISHER_FILE}`, JSON.stringify(mark));
    await Deno.mkdir(folder, { recursive: true, mode: 0o755 });
    await write({
      ...origin,
      package: "",
      modules: [...new Set((await this.markOf(name))?.modules).add(hash)],
    });
    // In one turn of the event loop, so that no lookup finds the new manifest beside the old module.
    for (const file of ["manifest.yaml", "module.wasm"]) {
      Deno.renameSync(`${fetched}/${file}`, `${folder}/${file}`);
    }
    await syncFile(folder);
    await write({ ...origin, modules: [hash] });
  }

  /** A module that the owner has replaced only loses its mark. */
  async remove(name: string): Promise<void> {
    const folder = `${this.folder}/${name}`;
    if (await this.#isLocal(name)) return await rm(`${folder}/${PUBLISHER_FILE}`, { force: true });
    // Before the mark, so that a crash leaves no module that looks like the owner's.
    await rm(`${folder}/module.wasm`, { force: true });
    await rm(folder, { recursive: true, force: true });
  }

  async #isLocal(name: string): Promise<boolean> {
    const folder = `${this.folder}/${name}`;
    if (exists(`${folder}/${PIN_FILE}`)) return true;
    if (!exists(`${folder}/module.wasm`)) return false;
    return !(await this.markOf(name))?.modules.includes(
      (await hashFile(`${folder}/module.wasm`))?.sha256 ?? "",
    );
  }
}
