import { counted } from "../../lib/text/counted.ts";
import type { Shortened } from "../../state/store/mod.ts";

/** The report that the size limit of a volume's history has deleted young versions. */
export function shortenedText({ time, versions, names }: Shortened): string {
  const examples = names.length > 0
    ? ` (of ${names.join(", ")}${versions > names.length ? " and perhaps others" : ""})`
    : "";
  return `Its size limit has deleted ${counted(versions, "version")} less than a week old${examples}. ` +
    `That last happened on ${time.slice(0, 10)}, and this warning lasts a week`;
}
