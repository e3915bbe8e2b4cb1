import { exists, joinPath } from "../../../os/mod.ts";

/** As in the launcher. */
const V8_FLAGS =
  "--no-memory-pool-share-memory-on-teardown,--max-semi-space-size=8,--heap-growing-percent=30," +
  "--no-allocation-site-pretenuring";

/** On an image with a TPM: the `LaunchCommand` of machine/measure/start_release.ts, as JSON. */
export const STARTER_VARIABLE = "LUX9_STARTER";

export interface LaunchCommand {
  readonly command: string;
  /** The arguments of `lux9` follow these. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
}

/** How to run the Lux9 in that folder: by its launcher, or as the launcher would on a machine without a shell. */
export function launchCommand(folder: string, hasShell = exists("/bin/sh")): LaunchCommand {
  if (hasShell) return { command: "/bin/sh", args: [joinPath(folder, "lux9")], env: {} };
  const launch = withoutShell(folder);
  const starter: LaunchCommand | null = JSON.parse(Deno.env.get(STARTER_VARIABLE) ?? "null");
  // The starter's own release was measured at the boot.
  if (starter === null || starter.command.startsWith(`${folder}/`)) return launch;
  return {
    ...starter,
    args: [...starter.args, folder, JSON.stringify(launch.env), launch.command, ...launch.args],
  };
}

function withoutShell(folder: string): LaunchCommand {
  const dot = joinPath(folder, ".lux9");
  const names = exists(dot) ? Array.from(Deno.readDirSync(dot), ({ name }) => name) : [];
  const [deno, wasmtime] = [/^deno-\d/, /^wasmtime-\d/].map((pattern) =>
    names.find((name) => pattern.test(name))
  );
  const packages = joinPath(dot, "deno-dir/npm/lux9-packages");
  const registry = exists(packages) && Deno.readTextFileSync(packages).split("\n")[1];
  return {
    command: deno ? joinPath(dot, deno, "deno") : Deno.execPath(),
    args: [
      "run",
      "--quiet",
      "-A",
      "--no-prompt",
      `--v8-flags=${V8_FLAGS}`,
      "--cached-only",
      "--config",
      joinPath(folder, "deno.json"),
      "--preload",
      joinPath(folder, "os/no_inspector.ts"),
      joinPath(folder, "cli/main.ts"),
    ],
    env: {
      DENO_NO_PACKAGE_JSON: "1",
      DENO_NO_UPDATE_CHECK: "1",
      ...exists(packages) && { DENO_DIR: joinPath(dot, "deno-dir") },
      ...registry && { NPM_CONFIG_REGISTRY: registry },
      ...wasmtime && { LUX9_WASMTIME_INSTALLED: joinPath(dot, wasmtime, "libwasmtime.so") },
    },
  };
}
