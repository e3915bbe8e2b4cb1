import { bytesText } from "../../lib/text/bytes_text.ts";
import { type Need, type Shortage, shortageOf, shortageText } from "../space/shortage.ts";
import { Exit } from "../../os/mod.ts";
import { shellWord } from "../../lib/text/shell_word.ts";
import { visible } from "../../lib/text/escape.ts";
import type { FrontEnd } from "./front_end.ts";

/** Exits if the needs certainly do not fit their disks, and warns if they may not. */
export function checkNeeds(ui: FrontEnd, needs: readonly Need[], ...ways: string[]): void {
  reportShortage(ui, shortageOf(needs), ways);
}

/** `ways` are the sentences that say how the copy would fit. Freeing space is always the last one. */
export function reportShortage(
  ui: FrontEnd,
  shortage: Shortage | undefined,
  ways: readonly string[] = [],
): void {
  if (shortage === undefined) return;
  const { disk, bytes, isCertain } = shortage;
  ui.warn(
    visible(`${shortageText(shortage)}. ${isCertain ? "Nothing was copied (ENOSPC)" : "Trying anyway"}`),
  );
  const freeing = `To find ${bytesText(bytes - disk.freeBytes)} that you can free there: du -xh -d 2 ${
    shellWord(disk.mount)
  } | sort -h`;
  for (const way of isCertain ? [...ways, freeing] : ways) ui.warn(visible(way));
  if (isCertain) throw new Exit("failed", "");
}

export function tellReading(ui: FrontEnd, readBytes: number): void {
  ui.progress.tell(`checking whether the files fit, ${bytesText(readBytes)} read`);
}
