import { bytesText } from "../../lib/text/bytes_text.ts";
import { type Need, type Shortage, shortageOf, shortageText } from "../../services/space/shortage.ts";
import { Exit } from "../exit.ts";
import { shellWord, visible, warn } from "../output.ts";
import { progress } from "../terminal/mod.ts";

/** Exits if the needs certainly do not fit their disks, and warns if they may not. */
export function checkNeeds(needs: readonly Need[], ...ways: string[]): void {
  reportShortage(shortageOf(needs), ways);
}

/** `ways` are the sentences that say how the copy would fit. Freeing space is always the last one. */
export function reportShortage(shortage: Shortage | undefined, ways: readonly string[] = []): void {
  if (shortage === undefined) return;
  const { disk, bytes, isCertain } = shortage;
  warn(visible(`${shortageText(shortage)}. ${isCertain ? "Nothing was copied (ENOSPC)" : "Trying anyway"}`));
  const freeing = `To find ${bytesText(bytes - disk.freeBytes)} that you can free there: du -xh -d 2 ${
    shellWord(disk.mount)
  } | sort -h`;
  for (const way of isCertain ? [...ways, freeing] : ways) warn(visible(way));
  if (isCertain) throw new Exit("failed", "");
}

/** The command that is running, with more options. */
export function thisCommandWith(...options: string[]): string {
  const words = Deno.args.filter((word) => word !== "--no-thin");
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  return ["lux9", ...words.toSpliced(end, 0, ...options)].map(shellWord).join(" ");
}

export function tellReading(readBytes: number): void {
  progress.tell(`checking whether the files fit, ${bytesText(readBytes)} read`);
}
