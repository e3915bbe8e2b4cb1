/** Runs a golden case of a tree translator as a node would: the listing, and then a run for each member. */
import { concatenate } from "../../lib/concatenate.ts";
import { type Environment, LIST, Listing, type Member, readEnvironment, ROOT } from "../listing/mod.ts";
import type { Case, RunResult } from "./golden.ts";

/** The member that a case expects at a path: a file's text, or a link. A directory's path ends with `/`. */
export type Expected = string | { readonly target: string };

/** One run of the module, whose standard input is a regular file. */
type RunTree = (stdin: Uint8Array, env: Environment) => Promise<RunResult>;

const utf8 = new TextEncoder();

/**
 * The member that the case names, or else the whole tree in the form of `treeText`. The standard error comes from all
 * runs, with the listing's notes. It stops at the first run that fails, and throws if the module breaks the interface.
 */
export async function runTreeCase(one: Case, suffixes: readonly string[], run: RunTree): Promise<RunResult> {
  const files = [one.input, ...suffixes.map((suffix) => one.companions?.[suffix] ?? new Uint8Array())];
  let end = 0;
  const ranges = files.map(({ length }) => `${end}-${end += length}`).join(",");
  const stdin = concatenate(files);
  const said: Uint8Array[] = [];
  let exitCode = 0;
  const output = async (env: Environment) => {
    const result = await run(stdin, files.length > 1 ? [...env, ["LUX9_INPUTS", ranges]] : env);
    said.push(result.stderr);
    exitCode ||= result.exitCode;
    return result.stdout;
  };
  const contents = async (member: Member) => {
    const { path, at, size, block } = member;
    const source = at !== undefined && block === undefined ? stdin : await output(readEnvironment(member));
    const bytes = at === undefined ? source : source.subarray(at, at + size!);
    if (exitCode !== 0 || size === undefined || size === bytes.length) return bytes;
    throw new Error(`${path} was listed with ${size} bytes, and has ${bytes.length}`);
  };
  const result = (stdout: Uint8Array) => ({ exitCode, stdout, stderr: concatenate(said) });

  const lines = await output(LIST);
  if (exitCode !== 0) return result(new Uint8Array());
  const listing = await Listing.parse(lines);
  said.push(utf8.encode(listing.notes.join("\n")));
  if (one.member !== undefined) {
    const found = listing.find(one.member.split("/"));
    if (found === undefined) throw new Error(`The listing has no member ${one.member}`);
    return result(await contents(listing.member(found)));
  }
  const tree: [string, Expected][] = [];
  for (const [path, member] of membersOf(listing, ROOT, "")) {
    if (exitCode !== 0) break;
    if (member.type === "file") tree.push([path, new TextDecoder().decode(await contents(member))]);
    else tree.push(member.type === "symlink" ? [path, { target: member.target! }] : [`${path}/`, ""]);
  }
  return result(treeText(tree));
}

/** A line for each file, link and empty directory, sorted. */
export function treeText(tree: readonly (readonly [string, Expected])[]): Uint8Array {
  const isImplied = (path: string) =>
    path.endsWith("/") && tree.some(([other]) => other !== path && other.startsWith(path));
  const lines = tree.filter(([path]) => !isImplied(path)).map(([path, one]) =>
    `${path}: ${JSON.stringify(one)}\n`
  );
  return utf8.encode(lines.sort().join(""));
}

/** All members below a directory, with their paths. */
export function* membersOf(listing: Listing, directory: number, prefix: string): Generator<[string, Member]> {
  for (let at = listing.next(directory, 0); at !== 0; at = listing.next(directory, at)) {
    const path = prefix + listing.name(at);
    yield [path, listing.member(at)];
    yield* membersOf(listing, at, `${path}/`);
  }
}
