import { basename, join } from "node:path";
import { NineError, reasonOf } from "../../os/mod.ts";
import { filesBelow, runTool } from "./tools.ts";

/** The unpacked files of Debian packages. Nothing is installed, so this needs no root. */
export class Debian {
  readonly #arch: string;
  readonly #packages: string;
  readonly #work: string;
  #files: string[] = [];
  #aptOptions: Promise<string[]> | undefined;

  /** The folder `packages` keeps the .deb files. Only those that it lacks are downloaded. */
  constructor(arch: string, packages: string, work: string) {
    this.#arch = arch;
    this.#packages = packages;
    this.#work = work;
  }

  /** `kernel` may be a meta package. */
  async unpack(kernel: string, others: readonly string[]): Promise<void> {
    const [named, ...debs] = await this.#debs([kernel, ...others]);
    const depends = new TextDecoder().decode(await runTool("dpkg-deb", ["--field", named, "Depends"]));
    const real = /\blinux-image-[^\s,]+/.exec(depends)?.[0];
    const root = join(this.#work, "root");
    for (const deb of [...real ? await this.#debs([real]) : [named], ...debs]) {
      await runTool("dpkg-deb", ["--extract", deb, root]);
    }
    this.#files = filesBelow(root).map((path) => join(root, path));
  }

  /** Debian's releases differ in folders such as /lib and /usr/lib, so files are found by the end of their path. */
  all(pattern: RegExp): string[] {
    return this.#files.filter((path) => pattern.test(path));
  }

  one(name: string): string {
    const found = this.#files.find((path) => basename(path).startsWith(name));
    if (found !== undefined) return found;
    throw new NineError("ENOENT", `Debian's packages for ${this.#arch} have no file ${name}`);
  }

  async #debs(names: readonly string[]): Promise<string[]> {
    Deno.mkdirSync(this.#packages, { recursive: true });
    const missing = names.filter((name) => this.#kept(name) === undefined);
    if (missing.length > 0) await this.#download(missing);
    return names.map((name) => join(this.#packages, this.#kept(name)!));
  }

  #kept(name: string): string | undefined {
    return filesBelow(this.#packages, () => false)
      .findLast((file) => file.startsWith(`${name}_`) && file.endsWith(`_${this.#arch}.deb`));
  }

  async #download(names: readonly string[]): Promise<void> {
    const options = await (this.#aptOptions ??= this.#updateLists());
    // An interrupted download must not look like a package.
    const partial = Deno.makeTempDirSync({ dir: this.#packages, prefix: "partial-" });
    try {
      await runTool("apt-get", [...options, "download", ...names], partial);
      for (const file of filesBelow(partial)) {
        Deno.renameSync(join(partial, file), join(this.#packages, file));
      }
    } catch (thrown) {
      throw new NineError(
        "ENOENT",
        `${reasonOf(thrown)}\nThe sources of apt must have Debian's ${names.join(", ")} for ${this.#arch}. ` +
          "Elsewhere, put their .deb files into a folder, and name it by --packages",
      );
    } finally {
      Deno.removeSync(partial, { recursive: true });
    }
  }

  /** Lists of its own: the machine's may be old, or lack the architecture. apt checks their signatures as always. */
  async #updateLists(): Promise<string[]> {
    const lists = join(this.#work, "lists");
    Deno.mkdirSync(join(lists, "partial"), { recursive: true });
    const options = Object.entries({
      "APT::Architecture": this.#arch,
      "APT::Architectures": this.#arch,
      "Acquire::Languages": "none",
      "Acquire::Retries": "0",
      "Dir::State::Lists": lists,
      "Dir::State::status": "/dev/null",
      "Dir::Cache": this.#work,
      "Dir::Cache::pkgcache": "pkgcache.bin",
    }).map(([name, value]) => `-o${name}=${value}`);
    // A source that fails matters only if it has one of the packages, and then the download says so.
    await runTool("apt-get", [...options, "update"]).catch(() => {});
    return options;
  }
}
