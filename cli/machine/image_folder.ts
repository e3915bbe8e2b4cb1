import { join } from "node:path";
import { z } from "zod";
import { exists, NineError } from "../../os/mod.ts";

export const USUAL_FOLDER = "lux9-image";

/** The files that `lux9 image build` writes. */
export const FILES = {
  kernel: "vmlinuz",
  initramfs: "initrd.img",
  disk: "disk.img",
  about: "image.json",
} as const;

const ABOUT = z.object({ arch: z.enum(["x86_64", "aarch64"]), version: z.string(), kernel: z.string() });
export type About = z.infer<typeof ABOUT>;

/** Throws unless the folder has all files of an image. */
export function readAbout(folder: string): About {
  const missing = Object.values(FILES).find((name) => !exists(join(folder, name)));
  if (missing !== undefined) {
    throw new NineError("ENOENT", `${folder} has no ${missing}: lux9 image build --join LINE makes an image`);
  }
  try {
    return ABOUT.parse(JSON.parse(Deno.readTextFileSync(join(folder, FILES.about))));
  } catch {
    throw new NineError("EINVAL", `${join(folder, FILES.about)} is damaged: lux9 image build makes it again`);
  }
}
