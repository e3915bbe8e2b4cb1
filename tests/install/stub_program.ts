/** The real launcher and its downloads in front of a program of one line, for first starts that reach no registry. */
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { type CommandResult, mustRun, run } from "../interop/command.ts";

export const BASIC_TOOLS: readonly string[] =
  "sh sha256sum readlink mktemp find rm mv ln mkdir cp tail sed grep stat date uname chmod cat".split(" ");

export interface StubProgram {
  /** Puts a shell script on PATH, in the place of any program of that name. */
  mock(name: string, script: string): Promise<void>;
  /** LUX9_DENO names the running Deno, and pip has no index, unless `variables` says otherwise. */
  start(variables?: Readonly<Record<string, string>>, ...args: string[]): Promise<CommandResult>;
}

export async function copyLauncher(folder: string): Promise<void> {
  const parts = ["lux9", "os", "lib", "cli/launcher", "cli/downloads", "cli/pins.ts"];
  await mustRun("cp", ["-r", "--parents", ...parts, folder], { cwd: PROGRAM_ROOT });
  await Deno.writeTextFile(`${folder}/os/no_inspector.ts`, "");
}

/** `folder` becomes the program's root and HOME. PATH has neither npm, pip nor Deno. */
export async function stubProgram(folder: string): Promise<StubProgram> {
  await copyLauncher(folder);
  const script = `mkdir bin; for tool; do ln -s "$(command -v $tool)" bin/; done
    echo 'console.log("it runs")' >cli/main.ts; echo '{}' >deno.json; echo '{"version": "5"}' >deno.lock`;
  await mustRun("sh", ["-ec", script, "sh", ...BASIC_TOOLS], { cwd: folder });
  const usual = { PATH: `${folder}/bin`, HOME: folder, LUX9_DENO: Deno.execPath(), PIP_NO_INDEX: "1" };
  return {
    async mock(name, script) {
      // By a rename, since a write would follow the symlink to the machine's own program.
      await Deno.writeTextFile(`${folder}/mock`, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
      await Deno.rename(`${folder}/mock`, `${folder}/bin/${name}`);
    },
    start(variables, ...args) {
      const words = Object.entries({ ...usual, ...variables }).map(([name, value]) => `${name}=${value}`);
      return run("env", ["-i", ...words, `${folder}/lux9`, ...args]);
    },
  };
}
