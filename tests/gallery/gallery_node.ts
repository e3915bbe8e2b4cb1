/** A node that reads files through the gallery, and the programs that its results are compared with. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Ability } from "../support/skip.ts";
import { computingNode, names } from "../translators/computing_node.ts";

const REFERENCES = fileURLToPath(new URL("references.py", import.meta.url));
/** Debian's, which has the packages that `.ci/run` installs. */
const PYTHON = "/usr/bin/python3";

/** A module that exited with a message. A trap or an exceeded limit is thrown instead. */
export class Refusal {
  constructor(readonly message: string) {}
}

export interface GalleryNode extends AsyncDisposable {
  /** The folder of this machine that is `/data`. */
  readonly folder: string;
  /** Stores the bytes and gives their path. */
  put(bytes: Uint8Array | string): Promise<string>;
  read(path: string): Promise<Uint8Array | Refusal>;
  /** The text of each file in a folder. */
  members(path: string): Promise<Record<string, string> | Refusal>;
}

export async function galleryNode(): Promise<GalleryNode> {
  const computing = await computingNode([], { data: "folder" });
  const { tree } = computing;
  let count = 0;
  async function orRefusal<T>(reading: Promise<T>): Promise<T | Refusal> {
    try {
      return await reading;
    } catch (thrown) {
      const { reason } = JSON.parse((await tree.readText("/log/errors")).trimEnd().split("\n").at(-1)!);
      if (/ended with code [12]\b/.test(reason)) return new Refusal(reason);
      throw new Error(reason, { cause: thrown });
    }
  }
  async function members(path: string): Promise<Record<string, string>> {
    const texts: Record<string, string> = {};
    for (const name of await names(tree, path)) texts[name] = await tree.readText(`${path}/${name}`);
    return texts;
  }
  return {
    folder: join(computing.node.home, "data"),
    async put(bytes) {
      const path = `/data/${++count}`;
      await tree.writeFile(path, bytes);
      return path;
    },
    read: (path) => orRefusal(tree.readFile(path)),
    members: (path) => orRefusal(members(path)),
    [Symbol.asyncDispose]: () => computing[Symbol.asyncDispose](),
  };
}

/** Gives the program's output, and throws its errors where it fails. */
export async function output(program: string, ...args: string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(program, { args, stdin: "null" }).output();
  if (!success) throw new Error(`${program} failed: ${new TextDecoder().decode(stderr)}`);
  return new TextDecoder().decode(stdout);
}

/** Calls a function of references.py. Arguments and result go as JSON, through a file. */
export async function reference<T>(name: string, ...args: unknown[]): Promise<T> {
  const file = await Deno.makeTempFile({ prefix: "lux9-reference-" });
  try {
    await Deno.writeTextFile(file, JSON.stringify(args));
    return JSON.parse(await output(PYTHON, REFERENCES, name, file));
  } finally {
    await Deno.remove(file);
  }
}

export function installed(debianPackage: string, program: string, ...args: string[]): Ability {
  return {
    reason: `the package ${debianPackage} is not installed`,
    isThere: () => spawnSync(program, args).status === 0,
  };
}

export const OPENPYXL = installed("python3-openpyxl", PYTHON, "-c", "import openpyxl");
export const PILLOW = installed("python3-pil", PYTHON, "-c", "import PIL");
