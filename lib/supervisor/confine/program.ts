/** Finds a program, and the files that it needs to start. */
import { Buffer } from "node:buffer";
import { basename, dirname, isAbsolute, resolve } from "node:path";
import { NineError } from "../../../os/mod.ts";
import type { PathRule } from "./landlock.ts";
import { existingRules, pathRule } from "./paths.ts";
import type { Grants } from "./schema.ts";
import { CERTIFICATE_BUNDLES } from "../../io/certificate_bundles.ts";

// deno-fmt-ignore
const COMMON: Record<"execute" | "read" | "device", readonly string[]> = {
  // The dynamic loader is executed.
  execute: ["/lib", "/lib64", "/usr/lib", "/usr/lib64", "/usr/local/lib", "/nix/store", "/gnu/store"],
  read: [
    "/etc/ld.so.cache", "/usr/share/zoneinfo", "/dev/urandom", "/dev/random", "/dev/zero",
  ],
  device: ["/dev/null"],
};
/** The files that glibc reads to find a host by name. */
// deno-fmt-ignore
export const RESOLVER_FILES: readonly string[] = [
  "/etc/resolv.conf", "/etc/hosts", "/etc/nsswitch.conf", "/etc/gai.conf", "/etc/host.conf",
];
/** For finding hosts by name and checking their certificates. */
// deno-fmt-ignore
const FOR_CONNECTING = [
  ...RESOLVER_FILES,
  // With systemd-resolved, resolv.conf is a link into this folder, whose grant also covers the files that replace it.
  "/run/systemd/resolve",
  "/etc/ssl/certs",
  "/etc/ssl/openssl.cnf", "/etc/pki/ca-trust", "/usr/share/ca-certificates", "/etc/services",
  // On Arch and SUSE, the bundle is a link out of those folders.
  ...CERTIFICATE_BUNDLES,
];
/** For the owners of files, for qids that differ between machines, and for watching. */
// deno-fmt-ignore
const FOR_SERVING_FOLDERS = [
  "/etc/passwd", "/etc/group", "/etc/nsswitch.conf", "/etc/machine-id", "/proc/sys/kernel/random/boot_id",
  "/proc/sys/fs/inotify/max_user_watches",
];
const PATH_DEFAULT = "/usr/local/bin:/usr/bin:/bin";
/** The kernel follows no more interpreters. */
const SCRIPTS_MAX = 4;

export interface Program {
  readonly path: string;
  /** For PATH, so that `#!/usr/bin/env NAME` finds the interpreter that was granted. */
  readonly searchPath: string;
  readonly rules: readonly PathRule[];
}

export async function findProgram(word: string): Promise<Program> {
  const searchPath = `${Deno.env.get("PATH") || PATH_DEFAULT}:/usr/sbin:/sbin`;
  const path = await search(word, searchPath);
  const rules = await rulesOfProgram(path, searchPath, SCRIPTS_MAX);
  const programs = rules.filter(({ use, isFolder }) => use === "execute" && !isFolder);
  // The last interpreter first, so that no program of the same name hides it.
  return {
    path,
    searchPath: [...new Set(programs.map(({ named }) => dirname(named)).reverse())].join(":"),
    rules,
  };
}

let common: Promise<PathRule[][]> | undefined;

/** The files of the system that a server with these grants may use. */
export async function systemRules({ connect, network, read, write }: Grants): Promise<PathRule[]> {
  common ??= Promise.all(
    Object.entries(COMMON).map(([use, paths]) => existingRules(paths, use as PathRule["use"])),
  );
  // These come and go, or are symlinks that are switched while the node runs.
  const changing = [
    "/etc/localtime",
    ...connect?.length || network ? FOR_CONNECTING : [],
    ...read?.length || write?.length ? FOR_SERVING_FOLDERS : [],
  ];
  return [...await existingRules(changing, "read"), ...(await common).flat()];
}

/** The program, its interpreters, and the libraries that are installed with them, as in /opt/python/lib. */
async function rulesOfProgram(path: string, searchPath: string, scriptsLeft: number): Promise<PathRule[]> {
  const rule = await pathRule(path, "execute");
  const [, interpreter, argument] =
    /^#![ \t]*(\/\S+)(?:[ \t]+(?:-S[ \t]+)?(\S+))?/.exec(await headOf(path)) ?? [];
  const next = interpreter === undefined || scriptsLeft === 0 ? [] : [interpreter];
  if (next.length > 0 && basename(interpreter) === "env" && argument) next.push(argument);
  const folders = [...new Set([dirname(path), dirname(rule.path)])].filter((folder) =>
    basename(folder) === "bin"
  );
  const more = await Promise.all([
    existingRules(folders.map((folder) => resolve(folder, "../lib")), "execute"),
    existingRules(folders.map((folder) => resolve(folder, "../pyvenv.cfg")), "read"),
    ...next.map(async (word) => rulesOfProgram(await search(word, searchPath), searchPath, scriptsLeft - 1)),
  ]);
  return [rule, ...more.flat()];
}

async function search(word: string, searchPath: string): Promise<string> {
  const isPath = word.includes("/");
  const paths = isPath
    ? [resolve(word)]
    : searchPath.split(":").filter(isAbsolute).map((at) => `${at}/${word}`);
  for (const path of paths) {
    const info = await Deno.stat(path).catch(() => undefined);
    if (info?.isFile && info.mode! & 0o111) return path;
  }
  throw new NineError(
    "ENOENT",
    isPath ? `${word} is no executable file` : `No program ${word} is in ${searchPath}`,
  );
}

/** As much as the kernel reads to find an interpreter. */
async function headOf(path: string): Promise<string> {
  using file = await Deno.open(path);
  const bytes = Buffer.alloc(256);
  return bytes.toString("utf8", 0, await file.read(bytes) ?? 0);
}
