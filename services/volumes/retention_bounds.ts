import { parseDurationIn, parseSize } from "../../lib/amounts.ts";
import type { RetentionConfig } from "../../node/config/mod.ts";
import { NineError } from "../../os/mod.ts";

/** Words such as `daily=30` and `size=2GB`. */
export function retentionBounds(words: readonly string[]): RetentionConfig {
  return Object.fromEntries(words.map((word) => {
    const [, key, written = ""] = /^(everything|hourly|daily|size)=(.*)$/.exec(word) ?? [];
    const text = written.trim();
    if (key === "size") {
      if (text === "none") return ["bytesMax", null];
      if (Number.isSafeInteger(parseSize(text))) return ["bytesMax", parseSize(text)];
    } else if (parseDurationIn("d", text) < 100_000) return [key, parseDurationIn("d", text)];
    throw new NineError(
      "EINVAL",
      `${
        JSON.stringify(word)
      } is no limit: everything, hourly and daily take a number of days below 100000 or a time as 30min, 12h or 26w, and size takes none or a size as 500MB`,
    );
  }));
}
