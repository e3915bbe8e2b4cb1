import { NineError, Qt } from "../../../9p/mod.ts";
import { isGlob, literal, partsOf } from "../../recipe/mod.ts";
import { findLocations, type InputLocation, type Search } from "./input_locations.ts";
import { ignoreErrno } from "../../../os/mod.ts";

/** One file of a recipe's `using`. */
export interface FurtherLocation extends InputLocation {
  /** `KEY` for a single file, and `KEY/PATH` for a file of a folder or pattern. */
  readonly label: string;
}

/** The files of one entry of `using`. Their labels leave out the folder, or the folders before a pattern's first wildcard. */
export async function furtherLocations(
  search: Search,
  dir: object,
  key: string,
  text: string,
): Promise<FurtherLocation[]> {
  const isFolder = ({ node }: InputLocation) => (search.server.qid(node).type & Qt.DIR) !== 0;
  const parts = partsOf(text);
  const findBelow = () => findLocations(search, dir, `${text.replace(/\/$/, "")}/**`);
  // A glob's last name matches only files, and a folder such as `theme [old]` looks like a glob.
  const mayBeFolder = isGlob(parts.at(-1) ?? "") && (text.endsWith("/") || !/[*?]/.test(text));
  const matches = await ignoreErrno(mayBeFolder ? ["ENOENT"] : [], findLocations(search, dir, text));
  const named = matches ?? await findBelow();
  // Brackets may have matched themselves, as in `Report [final].csv`.
  const firstMatch = partsOf(named[0].name);
  const wildcard = parts.findIndex((part, i) => isGlob(part) && literal(part) !== firstMatch[i]);
  const hasFolders = !matches || matches.some(isFolder);
  if (wildcard < 0 && !hasFolders) return [{ ...named[0], label: key }];
  if (wildcard >= 0 && parts.includes("..", wildcard)) {
    if (named.length === 1 && !hasFolders) return [{ ...named[0], label: key }];
    throw new NineError("EINVAL", `using.${key} is ${text}, and must not have .. after a wildcard`);
  }

  const found = matches && hasFolders ? await findBelow() : named;
  const depth = wildcard < 0 ? parts.length : wildcard;
  const places = found.map(({ node, path, name }) => (
    { node, path, label: [key, ...partsOf(name).slice(depth)].join("/") }
  ));
  // Stored translators that were built for 0.3.0 expect a pattern's only match on their standard input.
  return !hasFolders && found.length === 1 ? [...places, { ...found[0], label: key }] : places;
}
