import { basename, join, resolve } from "node:path";
import { PROGRAM } from "../../machine/mod.ts";
import { NineError } from "../../os/mod.ts";
import { type Architecture, ARCHITECTURES } from "./architectures.ts";
import { Debian } from "./debian.ts";
import { type DiskParts, writeDisk } from "./disk.ts";
import { chooseDrivers } from "./drivers.ts";
import { type About, FILES } from "./image_folder.ts";
import { initramfs } from "./initramfs.ts";
import { copyOwnLux9, precompile, unpackLux9 } from "./lux9_copy.ts";
import { needTool } from "./tools.ts";

export interface ImagePlan {
  readonly arch?: Architecture;
  /** A bundle to use in place of the running program. */
  readonly release?: string;
  /** The name of a Debian package. */
  readonly kernel?: string;
  readonly modules: readonly string[];
  /** A folder that keeps the downloads. */
  readonly packages?: string;
  /** Without it, only the kernel and the initramfs are made. */
  readonly disk?: Pick<DiskParts, "bytes" | "name" | "invitation" | "config">;
}

/** Makes the files of an image in the empty folder `work`. */
export async function buildImage(plan: ImagePlan, work: string): Promise<About> {
  for (const tool of ["dpkg-deb", ...plan.disk ? ["mke2fs", "mformat"] as const : []] as const) {
    needTool(tool);
  }
  const packages = resolve(plan.packages ?? join(work, "packages"));
  const program = join(work, "lux9");
  const arch = plan.release === undefined
    ? plan.arch ?? Deno.build.arch
    : await unpackLux9(plan.release, program);
  if (plan.arch !== undefined && plan.arch !== arch) {
    throw new NineError("EINVAL", `${plan.release} is for ${arch}, not for ${plan.arch}`);
  }
  const { debian: debianArch, efi } = ARCHITECTURES[arch];
  const debian = new Debian(debianArch, packages, work);
  await debian.unpack(plan.kernel ?? `linux-image-${debianArch}`, ["libc6", "libgcc-s1", "systemd-boot-efi"]);
  const { index, modules } = await chooseDrivers(debian.all(/\.ko(\.xz)?$/), plan.modules);
  if (plan.release === undefined) await copyOwnLux9(program, arch, packages);
  await precompile(program, PROGRAM);

  const kernelFile = debian.one("vmlinuz-");
  const { version } = JSON.parse(Deno.readTextFileSync(join(program, "deno.json")));
  const about: About = { arch, version, kernel: basename(kernelFile).slice("vmlinuz-".length) };
  const image = { version, kernel: about.kernel, builtMs: Date.now(), drivers: index };
  const boot = {
    kernel: Deno.readFileSync(kernelFile),
    initramfs: initramfs({ arch, image, debian, modules, program }),
  };
  Deno.writeFileSync(join(work, FILES.kernel), boot.kernel);
  Deno.writeFileSync(join(work, FILES.initramfs), boot.initramfs);
  Deno.writeTextFileSync(join(work, FILES.about), `${JSON.stringify(about, null, 2)}\n`);
  if (plan.disk) {
    const efiLoader = Deno.readFileSync(debian.one(`systemd-boot${efi}.efi`));
    await writeDisk(join(work, FILES.disk), { ...plan.disk, ...boot, arch, efiLoader }, work);
  }
  return about;
}
