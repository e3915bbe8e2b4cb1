/** The driver `sys`: load, memory and disks of the machine. */
import { files, type FileServer, quoteWord } from "lux9";
import { escapeText } from "../../../lib/text/escape.ts";
import { type Fields, stateOf, statusFiles, textAndJson } from "../status_files.ts";
import { disks } from "./disks.ts";

export default function sys(): FileServer {
  const [loadavg, meminfo, uptime] = ["loadavg", "meminfo", "uptime"].map((name) =>
    keptOpen(`/proc/${name}`)
  );
  return files({
    ...statusFiles("load", () => {
      const [minute1, minutes5, minutes15, running, threads] = loadavg().split(/[ /]/).map(Number);
      return { minute1, minutes5, minutes15, running, threads, cores: navigator.hardwareConcurrency };
    }),
    ...statusFiles("memory", () => memoryOf(meminfo())),
    ...textAndJson(
      "disks",
      disks,
      (all) =>
        all.map((disk) => escapeText(Object.values(disk).map((value) => quoteWord(`${value}`)).join(" "))),
    ),
    ...statusFiles("status", () => ({ ...stateOf(undefined), uptimeSeconds: parseInt(uptime()) })),
  });
}

function memoryOf(meminfo: string): Fields {
  const bytes = (name: string) => 1024 * Number(new RegExp(`^${name}: +(\\d+) kB`, "m").exec(meminfo)?.[1]);
  return {
    totalBytes: bytes("MemTotal"),
    availableBytes: bytes("MemAvailable"),
    swapTotalBytes: bytes("SwapTotal"),
    swapFreeBytes: bytes("SwapFree"),
  };
}

/** A grant names an inode, and /proc makes a new one for a file that nobody has open. */
function keptOpen(path: string): () => string {
  const file = Deno.openSync(path);
  const buffer = new Uint8Array(16 * 1024);
  return () => {
    file.seekSync(0, Deno.SeekMode.Start);
    return new TextDecoder().decode(buffer.subarray(0, file.readSync(buffer) ?? 0));
  };
}
