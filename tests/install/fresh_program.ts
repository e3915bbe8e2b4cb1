/** A copy of Lux9 that has never been started, with a PATH that has only one of npm, pip and Deno. */
import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import { ARCHITECTURES } from "../../cli/machine/architectures.ts";
import { exists, PROGRAM_ROOT } from "../../os/mod.ts";
import { type CommandResult, mustRun, run, which } from "../interop/command.ts";

/** Without a version, a tool is the machine's own. Others are downloaded once, into .lux9/old-tools of the checkout. */
export type Tool =
  | { readonly name: "npm"; readonly version?: string }
  | { readonly name: "pip"; readonly version?: string; readonly python?: string }
  | { readonly name: "deno"; readonly version?: string }
  | { readonly name: "none" };

export const TOOLS = {
  "npm 5.8": { name: "npm", version: "5.8.0" },
  "npm 6.14": { name: "npm", version: "6.14.4" },
  "npm": { name: "npm" },
  "pip 9 on Python 3.6": { name: "pip", version: "9.0.3", python: "3.6" },
  "pip 18.1 on Python 3.7": { name: "pip", version: "18.1", python: "3.7" },
  "pip 20.0 on Python 3.8": { name: "pip", version: "20.0.2", python: "3.8" },
  "pip 20.3 on Python 3.9": { name: "pip", version: "20.3.4", python: "3.9" },
  "pip": { name: "pip" },
  "Deno 2.9.6": { name: "deno", version: "2.9.6" },
  "Deno": { name: "deno" },
} as const satisfies Record<string, Tool>;

export interface FreshProgram {
  readonly root: string;
  readonly launcher: string;
  /** The whole environment, for use with `clearEnv`. PATH is one folder, and HOME is empty. */
  readonly env: Readonly<Record<string, string>>;
  run(args: readonly string[], variables?: Readonly<Record<string, string>>): Promise<CommandResult>;
}

export const DENO_PACKAGE = `@deno/linux-${ARCHITECTURES[Deno.build.arch].npm}-glibc`;
const OLD_TOOLS = join(PROGRAM_ROOT, ".lux9/old-tools");
const INSTALLERS = /^(npm|npx|node|nodejs|deno|pip[\d.]*|python.*)$/;
/** The variables by which this machine reaches its registries. */
const NETWORK = /^(npm_config_|pip_|ssl_cert_|node_extra_ca_certs$|requests_ca_bundle$)|_proxy$/i;
const LONG = { timeoutMs: 300_000 };

/** Why this machine cannot provide the tool, for a skip. */
export function toolMissing(tool: Tool): string | undefined {
  if (tool.name === "npm") {
    if (!which("npm") || !which("node")) return "needs npm and node";
    if (tool.version?.startsWith("5.") && !Deno.env.get("LUX9_OLD_NODE")) {
      return "needs LUX9_OLD_NODE, the path of a Node.js 10";
    }
  }
  if (tool.name === "deno" && tool.version && !which("npm")) return "needs npm";
  if (tool.name === "pip") {
    if (!findPython(tool.python)) return `needs Python ${tool.python ?? 3}, on PATH or from pyenv`;
    if (!which("pip3")) return "needs pip3";
  }
  return undefined;
}

/** Makes program/, bin/ and home/ in `folder`. The first `run` downloads some 80 MB. */
export async function freshProgram(folder: string, tool: Tool): Promise<FreshProgram> {
  const root = join(folder, "program");
  const env: Record<string, string> = {
    ...Object.fromEntries(Object.entries(Deno.env.toObject()).filter(([name]) => NETWORK.test(name))),
    PATH: join(folder, "bin"),
    HOME: join(folder, "home"),
    LUX9_BUNDLE: "0",
  };
  for (const made of [root, env.PATH, env.HOME]) await Deno.mkdir(made, { recursive: true });
  const copy = 'tar -c --exclude="./.*" --exclude=./tests . | tar -x --no-same-owner -C "$0"';
  await mustRun("sh", ["-c", copy, root], { cwd: PROGRAM_ROOT });
  const programs = new Map<string, string>();
  for (const bin of ["/sbin", "/bin", "/usr/sbin", "/usr/bin", "/usr/local/bin"].filter(exists)) {
    for (const { name } of Deno.readDirSync(bin)) {
      if (!INSTALLERS.test(name) && name !== "lux9") programs.set(name, join(bin, name));
    }
  }
  for (const [name, path] of [...programs, ...Object.entries(await programsOf(tool))]) {
    Deno.symlinkSync(path, join(env.PATH, name));
  }
  if (tool.name === "pip" && tool.version) {
    env.PYTHONPATH = await oldTool(
      "pip",
      tool.version,
      'pip3 install --quiet --no-compile --target . "pip==$0"',
    );
  }
  const launcher = join(root, "lux9");
  return {
    root,
    launcher,
    env,
    run(args, variables) {
      const words = Object.entries({ ...env, ...variables }).map(([name, value]) => `${name}=${value}`);
      return run("env", ["-i", ...words, launcher, ...args], { ...LONG, cwd: env.HOME });
    },
  };
}

async function programsOf(tool: Tool): Promise<Record<string, string>> {
  switch (tool.name) {
    case "none":
      return {};
    case "deno": {
      if (!tool.version) return { deno: Deno.execPath() };
      const script = `npm pack --silent "${DENO_PACKAGE}@$0" && tar -xzf deno-*.tgz`;
      return { deno: join(await oldTool("deno", tool.version, script), "package/deno") };
    }
    case "pip":
      // A version manager's script would not work with another PATH and HOME.
      return {
        python3: (await mustRun(findPython(tool.python)!, ["-c", "import sys; print(sys.executable)"]))
          .trim(),
      };
    case "npm": {
      if (!tool.version) return { npm: which("npm")!, node: which("node")! };
      const folder = await oldTool("npm", tool.version, 'npm pack --silent "npm@$0" && tar -xzf npm-*.tgz');
      return {
        npm: join(folder, "package/bin/npm-cli.js"),
        node: Deno.env.get("LUX9_OLD_NODE") || which("node")!,
      };
    }
  }
}

function findPython(version?: string): string | undefined {
  if (version === undefined) return which("python3");
  const shims = dirname(which("python3") ?? "/");
  return globSync(join(shims, `../versions/${version}.*/bin/python3`))[0] ?? which(`python${version}`);
}

/** The folder that `script` has filled. It gets the version as $0. */
async function oldTool(name: string, version: string, script: string): Promise<string> {
  const folder = join(OLD_TOOLS, `${name}-${version}`);
  if (exists(folder)) return folder;
  await Deno.mkdir(OLD_TOOLS, { recursive: true });
  const temporary = await Deno.makeTempDir({ dir: OLD_TOOLS });
  try {
    await mustRun("sh", ["-ec", script, version], { ...LONG, cwd: temporary });
    await Deno.chmod(temporary, 0o755);
    await Deno.rename(temporary, folder);
  } catch (thrown) {
    await Deno.remove(temporary, { recursive: true });
    // Another test may have been faster.
    if (!exists(folder)) throw thrown;
  }
  return folder;
}
