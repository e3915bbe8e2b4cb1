import { fileURLToPath } from "node:url";

/** What Deno lets the server's code do. The kernel's fences are the first line; these are the second. */
export interface Permissions {
  /** Files and folders of the machine: the server's code, and grants. */
  readonly read: readonly string[];
  /** To read and write: the state folder, and grants. */
  readonly write: readonly string[];
  /** `HOST:PORT`, as for `--allow-net`. */
  readonly net?: readonly string[];
  /** Only for Lux9's own servers that call libc, with `keepsFfi`. */
  readonly isTrusted?: boolean;
}

export interface DenoCommand {
  /** The program and its arguments. */
  readonly words: readonly string[];
  /** The whole environment. */
  readonly env: Readonly<Record<string, string>>;
  /** The parts of Lux9 that the process must be able to read. */
  readonly runtime: readonly string[];
}

const pathOf = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));
const RUNTIME = ["9p", "lib", "os", "sdk", "servers", "supervisor"].map((name) => pathOf(`../../${name}`));

/**
 * The command that starts a server's process, which then waits for `load`. `cacheFolder` is the server's own DENO_DIR: the
 * process must be able to write there, and starts several times faster when it finds the folder as its predecessor left it.
 */
export function denoCommand(cacheFolder: string, permissions: Permissions): DenoCommand {
  return {
    words: [
      Deno.execPath(),
      "run",
      "--quiet",
      "--no-prompt",
      "--no-config",
      "--no-lock",
      "--cached-only",
      `--import-map=${pathOf("./import_map.json")}`,
      "--v8-flags=--max-semi-space-size=4",
      ...flagsOf(permissions),
      `--preload=${pathOf("../../os/no_inspector.ts")}`,
      pathOf("../process/main.ts"),
    ],
    env: { DENO_DIR: cacheFolder, DENO_NO_PACKAGE_JSON: "1", DENO_NO_UPDATE_CHECK: "1", NO_COLOR: "1" },
    runtime: RUNTIME,
  };
}

function flagsOf({ read, write, net = [], isTrusted }: Permissions): string[] {
  if (isTrusted) return ["--allow-all"];
  // An empty list would allow everything. Deno reads two commas as one that belongs to the name.
  const allow = (kind: string, list: readonly string[]) =>
    list.length === 0 ? [] : [`--allow-${kind}=${list.map((one) => one.replaceAll(",", ",,")).join(",")}`];
  return [
    // The environment holds nothing but the variables above, and many npm packages read it.
    "--allow-env",
    "--allow-ffi",
    ...allow("read", [...RUNTIME, ...read, ...write]),
    ...allow("write", write),
    ...allow("net", net),
  ];
}
