/** Finds and measures the processes in which an engine runs translators. */
import { readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";

export function confinedProcesses(parent: number): { pid: number }[] {
  return readdirSync("/proc").filter((name) => /^\d+$/.test(name)).map((name) => ({ pid: Number(name) }))
    .filter(({ pid }) => {
      try {
        return statusOf(pid, "PPid") === parent &&
          readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("engine/process/main.");
      } catch {
        // It has ended.
        return false;
      }
    });
}

/** Its resident memory, and its images, which count as resident only while they are mapped. */
export function memoryOf(pid: number): { peakBytes: number; withImagesBytes: number } {
  const imageBytes = readdirSync(`/proc/${pid}/fd`).map((fd) => `/proc/${pid}/fd/${fd}`)
    .filter((path) => readlinkSync(path).startsWith("/memfd:"))
    .reduce((sum, path) => sum + 512 * statSync(path).blocks, 0);
  return {
    peakBytes: 1024 * statusOf(pid, "VmHWM"),
    withImagesBytes: 1024 * (statusOf(pid, "RssAnon") + statusOf(pid, "RssFile")) + imageBytes,
  };
}

function statusOf(pid: number, field: string): number {
  return Number(
    new RegExp(`^${field}:\\s*(\\d+)`, "m").exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1],
  );
}
