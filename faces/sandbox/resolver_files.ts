/** A sandbox with a network has copies of the machine's files for finding hosts. A bind would miss a file that replaces them. */
import { Buffer } from "node:buffer";
import { pause } from "../../lib/async/pause.ts";
import { c } from "../../os/libc/mod.ts";

export const RESOLVER_FILES: readonly string[] = ["hosts", "resolv.conf"];
const CHECK_MS = 2000;
/** The launcher's list has little room, and some machines block advertisers with a huge file of hosts. */
const LENGTH_MAX = 16_384;

export interface Copy {
  readonly name: string;
  /** Open for writing. */
  readonly fd: number;
  readonly text: string;
}

export async function readResolverFile(name: string): Promise<string> {
  return withinRoom(await Deno.readTextFile(`/etc/${name}`).catch(() => ""));
}

/** A long file first loses its comments and the names that it blocks, and then its end. */
export function withinRoom(text: string): string {
  if (text.length <= LENGTH_MAX) return text;
  const rest = text.replace(/^(#.*|0\.0\.0\.0[ \t].*)?\r?\n/gm, "");
  return rest.length <= LENGTH_MAX ? rest : rest.slice(0, rest.lastIndexOf("\n", LENGTH_MAX) + 1);
}

/** Keeps a copy up to date, as when a laptop joins another network. It closes the descriptor when the signal aborts. */
export async function followResolverFile({ name, fd, text }: Copy, signal: AbortSignal): Promise<void> {
  let size = Buffer.byteLength(text);
  let seen: string | undefined;
  for (await pause(CHECK_MS, signal); !signal.aborted; await pause(CHECK_MS, signal)) {
    const info = await Deno.stat(`/etc/${name}`).catch(() => undefined);
    const version = `${info?.ino} ${info?.size} ${info?.ctime?.getTime()}`;
    if (version === seen) continue;
    const next = await readResolverFile(name);
    if (next !== text) {
      // One write that covers the old text, so that a reader finds neither an empty file nor old lines.
      size = Math.max(size, Buffer.byteLength(next));
      const bytes = Buffer.alloc(size, "\n");
      bytes.write(next);
      // The sandbox may have filled its tmpfs. Then the next round tries again.
      if (c.pwrite(fd, bytes, size, 0n) < size) continue;
      text = next;
    }
    seen = version;
  }
  c.close(fd);
}
