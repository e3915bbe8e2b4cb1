import { ANY_NAME } from "../../policies/mod.ts";

/** The files of the server `documents` whose rules also hold for the file with these names, since it is another way to them. */
export function documentNamesBehind([top, name]: readonly string[]): (readonly string[])[] {
  switch (top) {
    case "edit":
    case "history":
      return name === undefined ? [] : [[name]];
    // It can restore or erase any document.
    case "ctl":
      return [[ANY_NAME], ["edit", ANY_NAME]];
    default:
      return [];
  }
}
