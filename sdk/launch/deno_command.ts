import { dirname } from "node:path";
import { CERTIFICATE_BUNDLES } from "../../lib/io/certificate_bundles.ts";
import { denoPath, exists } from "../../os/mod.ts";
import { type ImportMap, importMapFlag } from "./import_maps.ts";
import { LOCKED_REGISTRY } from "./locked_packages.ts";
import { installed, LUX9_IMPORTS, PLAIN_ENV, PLAIN_FLAGS } from "./installation.ts";

/** Deno's permissions for the server's code. The kernel's fences are the first line; these are the second. */
export interface Permissions {
  /** Files and folders of the machine: the server's code and packages, and grants. */
  readonly read: readonly string[];
  /** To read and write: the state folder, and grants. */
  readonly write: readonly string[];
  /** `HOST:PORT`, as for `--allow-net`. */
  readonly net?: readonly string[];
  /** Deno checks nothing, and leaves that to the kernel. The order `load` must say so too. */
  readonly allowsAll?: boolean;
  /** The most memory of one WebAssembly instance. */
  readonly wasmBytesMax?: number;
}

/** How a version finds its dependencies. */
export interface Dependencies {
  readonly importMap: ImportMap | undefined;
  readonly lockFile: string | undefined;
}

export interface DenoCommand {
  /** The program and its arguments. */
  readonly words: readonly string[];
  /** The whole environment. */
  readonly env: Readonly<Record<string, string>>;
  /** The parts of Lux9 that the process must be able to read. */
  readonly runtime: readonly string[];
}

const RUNTIME = ["9p", "lib", "os", "sdk", "servers"].map(installed);

/**
 * The command that starts a server's process, which then waits for `load`. `cacheFolder` is the `cache` of `copyCode`.
 */
export function denoCommand(
  cacheFolder: string,
  permissions: Permissions,
  { importMap, lockFile }: Dependencies,
): DenoCommand {
  const wasmFlag = permissions.wasmBytesMax
    ? `,--wasm-max-mem-pages=${permissions.wasmBytesMax / 65_536}`
    : "";
  return {
    words: [
      denoPath(),
      "run",
      ...PLAIN_FLAGS,
      "--no-prompt",
      "--cached-only",
      ...lockFile ? [`--lock=${lockFile}`, "--frozen"] : ["--no-lock"],
      importMap
        ? importMapFlag(importMap, LUX9_IMPORTS)
        : `--import-map=${installed("sdk/launch/import_map.json")}`,
      `--v8-flags=--max-semi-space-size=4,--expose-gc${wasmFlag}`,
      ...flagsOf(permissions),
      `--preload=${installed("os/no_inspector.ts")}`,
      installed("sdk/process/main.ts"),
    ],
    // One arena, as malloc_trim leaves the ends of the others alone.
    env: {
      ...PLAIN_ENV,
      ...lockFile ? { NPM_CONFIG_REGISTRY: `https://${LOCKED_REGISTRY}/` } : registryEnv(),
      ...permissions.net?.length ? certificatesEnv() : {},
      DENO_DIR: cacheFolder,
      NO_COLOR: "1",
      MALLOC_ARENA_MAX: "1",
    },
    runtime: RUNTIME,
  };
}

/** Deno would otherwise also read each file in /etc/ssl/certs, and fail at a link to a folder that the server may not read. */
function certificatesEnv(): Record<string, string> {
  const bundle = CERTIFICATE_BUNDLES.find(exists);
  return bundle ? { DENO_TLS_CA_STORE: "system,mozilla", SSL_CERT_FILE: bundle } : {};
}

/**
 * For stored data: the packages of a server that Lux9 0.3.0 added lie below the name of the installation's registry.
 * A password in its URL is not for the server.
 */
function registryEnv(): Record<string, string> {
  const registry = URL.parse(Deno.env.get("NPM_CONFIG_REGISTRY") ?? "");
  return registry ? { NPM_CONFIG_REGISTRY: registry.origin + registry.pathname } : {};
}

function flagsOf({ read, write, net = [], allowsAll }: Permissions): string[] {
  if (allowsAll) return ["--allow-all"];
  // An empty list would allow everything.
  const allow = (kind: string, list: readonly string[]) =>
    list.length === 0 ? [] : [`--allow-${kind}=${list.map(withoutComma).join(",")}`];
  return [
    // The environment holds nothing but the variables above, and many npm packages read it.
    "--allow-env",
    "--allow-ffi",
    "--allow-sys",
    ...allow("read", [...RUNTIME, ...read, ...write]),
    ...allow("write", write),
    // Deno has no form for one port of any host. The kernel holds the server to the port.
    ...net.some((address) => address.startsWith("*:")) ? ["--allow-net"] : allow("net", net),
  ];
}

/** Deno's lists have no escape for a comma, so Deno is given a folder above. The kernel holds the server to the path. */
function withoutComma(path: string): string {
  return path.includes(",") ? withoutComma(dirname(path)) : path;
}
