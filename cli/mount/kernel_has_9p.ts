import { findTool, run } from "../base/system_tools.ts";

/** Whether the kernel has v9fs now or could load it, and why not. */
export async function kernelHas9p(): Promise<{ readonly has: boolean; readonly why: string }> {
  if (/\t9p$/m.test(Deno.readTextFileSync("/proc/filesystems"))) {
    return { has: true, why: "the kernel has 9p" };
  }
  const modprobe = findTool("modprobe");
  if (!modprobe) return { has: false, why: "the kernel has no 9p, and modprobe is not installed" };
  // -D lists the modules to load. Busybox has this option, but no dry run.
  const { code } = await run(modprobe, ["-D", "9p"]);
  return code === 0
    ? { has: true, why: "the 9p module can be loaded" }
    : { has: false, why: "the kernel has no 9p module (Debian's cloud kernels lack it)" };
}
