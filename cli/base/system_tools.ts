import { accessSync, constants } from "node:fs";
import { join } from "node:path";
import { statIfThere } from "../../os/mod.ts";
import { temporaryFolder } from "./machine_paths.ts";

/** Where shells look for programs if nothing else is said. */
const PATH_DEFAULT = "/usr/local/bin:/usr/bin:/bin";

/** Where a tool is on PATH, undefined where it is not. */
export function findTool(name: string): string | undefined {
  for (const folder of [...(Deno.env.get("PATH") || PATH_DEFAULT).split(":"), "/sbin", "/usr/sbin"]) {
    if (folder === "") continue;
    const path = join(folder, name);
    if (isExecutable(path)) return path;
  }
  return undefined;
}

function isExecutable(path: string): boolean {
  const info = statIfThere(path);
  return info !== undefined && info.isFile && (info.mode! & 0o111) !== 0;
}

export interface Outcome {
  readonly code: number;
  /** The standard output and error, trimmed. */
  readonly text: string;
}

/** Deno starts no child in a folder that this user cannot walk to, as after `sudo -u`. For children that get absolute paths. */
export function childFolder(): string | undefined {
  try {
    accessSync(Deno.cwd(), constants.X_OK);
    return undefined;
  } catch {
    return "/";
  }
}

/** Runs a tool to its end. */
export async function run(tool: string, args: readonly string[]): Promise<Outcome> {
  const { code, stdout, stderr } = await new Deno.Command(tool, {
    args: [...args],
    cwd: childFolder(),
    stdin: "null",
  })
    .output();
  const decoder = new TextDecoder();
  return { code, text: `${decoder.decode(stdout)}${decoder.decode(stderr)}`.trim() };
}

/**
 * Runs a tool that goes on in the background after its exit. Its output goes through a file: a pipe would stay open
 * as long as the background part lives. `input` is its standard input, and must fit a pipe.
 */
export async function runDaemon(tool: string, args: readonly string[], input?: string): Promise<Outcome> {
  const output = await Deno.makeTempFile({ dir: temporaryFolder(), prefix: "lux9-" });
  try {
    const script = 'output=$1; shift; exec "$@" >"$output" 2>&1';
    const command = new Deno.Command("/bin/sh", {
      args: ["-c", script, "sh", output, tool, ...args],
      stdin: input === undefined ? "null" : "piped",
      stdout: "null",
      stderr: "null",
    });
    const child = command.spawn();
    // A tool that fails early does not read it.
    if (input !== undefined) await new Blob([input]).stream().pipeTo(child.stdin).catch(() => {});
    const { code } = await child.status;
    return { code, text: (await Deno.readTextFile(output)).trim() };
  } finally {
    await Deno.remove(output);
  }
}
