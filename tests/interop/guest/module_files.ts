import { hash } from "node:crypto";
import { mustRun } from "../command.ts";
import { cacheFolder, madeOnce } from "./cache.ts";
import { kernel } from "./kernel.ts";

const SCRIPT = `apt-get download -q "linux-image-$0"
  dpkg --fsys-tarfile *.deb | tar x --transform 's|.*/||' --wildcards "$@"
  rm *.deb; for file in *.xz; do if [ -e "$file" ]; then xz -d "$file"; fi; done`;

/** Further modules from the package of the guest's kernel, for `extraFiles`. They are at `/guest/NAME.ko`. */
export async function moduleFiles(modules: readonly string[]): Promise<Record<string, Uint8Array>> {
  const { name } = await kernel();
  const key = hash("sha256", modules.join(), "hex").slice(0, 8);
  const folder = await madeOnce(`${cacheFolder("guest")}/modules-${name}-${key}`, async (folder) => {
    await Deno.mkdir(folder);
    await mustRun("sh", ["-ec", SCRIPT, name, ...modules.map((one) => `*/${one}.ko*`)], {
      cwd: folder,
      timeoutMs: 300_000,
    });
  });
  const files = [...Deno.readDirSync(folder)].filter(({ isFile }) => isFile);
  return Object.fromEntries(
    files.map(({ name }) => [`/guest/${name}`, Deno.readFileSync(`${folder}/${name}`)]),
  );
}
