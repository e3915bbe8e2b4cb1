import type { Files } from "../../faces/files/mod.ts";
import { whereWords } from "../command_line/where_words.ts";
import { note, plural, printedWord, visible, warn } from "../output.ts";
import type { Where } from "../reach.ts";
import { momentText } from "../text/field_text.ts";
import type { Past } from "./past.ts";
import { removedBefore, type Source } from "./plan.ts";

const NAMED_MAX = 3;

/** Says which version `restore` chose where the user named none, and which files of a removed folder that version lacks. */
export async function explainChoice(files: Files, past: Past, source: Source, where: Where): Promise<void> {
  const { type, modified } = await files.stat(source.path, { follow: false });
  const target = printedWord(past.path) + whereWords(where);
  if (type !== "directory") {
    return note(
      visible(
        `Chose the version last modified ${momentText(modified)}. To see the others: lux9 history ${target}`,
      ),
    );
  }
  const { time } = past.moments.find(({ name }) => name === source.moment)!;
  note(`Chose the folder as it was before its removal began, last changed ${momentText(time)}`);
  const left = await removedBefore(files, past, source);
  if (left.length > 0) {
    const names = left.slice(0, NAMED_MAX).map((path) => path.slice(1)).join(", ");
    warn(visible(
      `That leaves out ${plural(left.length, "name")} removed earlier (${names}${
        left.length > NAMED_MAX ? ", …" : ""
      }). ` +
        `Once the folder is back, this restores removed files too: lux9 restore ${target}`,
    ));
  }
  if (past.more) {
    warn(`Only the last ${past.moments.length} changes were searched: name a time for older files`);
  }
}
