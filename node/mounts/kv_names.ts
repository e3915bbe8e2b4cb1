import { ANY_NAME } from "../../policies/mod.ts";

/** The files of the server `kv` whose rules also hold for the file with these names, since it is another way to them. */
export function kvNamesBehind(names: readonly string[]): (readonly string[])[] {
  switch (names[0]) {
    case "tx":
      return names[2] === "keys" ? [names.slice(2)] : [];
    // The log names keys, as a listing does.
    case "log":
    case "log.json":
      return [["keys"]];
    // A rollback can change any key, and bring a value back under its earlier name.
    case "ctl":
      return [["keys", ANY_NAME]];
    default:
      return [];
  }
}
