import { join } from "node:path";
import { NineError } from "../../../os/mod.ts";
import { findTool } from "../find_tool.ts";
import type { Tool } from "../languages.ts";
import type { RunTool } from "../script/bundler_deno.ts";

/** As `python3 -m pip`, but without the current folder in the path: the user's script may be called csv.py. */
function pipCommand(prelude = ""): [string, ...string[]] {
  const lines = [
    "import sys; sys.path = [p for p in sys.path if p]",
    prelude,
    "import runpy; runpy.run_module('pip', run_name='__main__')",
  ];
  return ["python3", "-c", lines.join("\n")];
}

/**
 * Even with `--python-version`, pip judges a dependency such as `legacy-cgi; python_version >= "3.13"` by the machine's Python.
 * It has no option for that. A pip with other internals goes on as it is.
 */
function markersFor(version: string): string {
  return `try:
    from pip._vendor.packaging import markers
    own = markers.default_environment
    markers.default_environment = lambda: {**own(), "python_version": "${version}", "python_full_version": "${version}.0"}
except (ImportError, AttributeError):
    pass`;
}

const PIP: Tool = {
  name: "pip",
  probe: [...pipCommand(), "--version"],
  answer: /^pip (\S+)/,
  tested: "23",
  install: "on Debian, apt-get install python3 python3-pip",
};

/** Unpacks wheels into the folder `target`. Only a local package's own build runs code, and the machine's Python stays as it is. */
export async function pipInstall(
  what: string,
  args: readonly string[],
  target: string,
  run: RunTool,
  pythonVersion?: string,
): Promise<void> {
  const { found } = await findTool(PIP);
  if (!found) {
    throw new NineError("ENOENT", `Fetching ${what} needs Python 3.9 or later with pip: ${PIP.install}`);
  }
  const flags = [
    "--quiet",
    "--no-compile",
    "--no-warn-conflicts",
    "--only-binary=:all:",
    `--target=${target}`,
    ...pythonVersion ? [`--python-version=${pythonVersion}`] : [],
  ];
  const command = pipCommand(pythonVersion && markersFor(pythonVersion));
  // setuptools would reuse the folder `build` of a local package, which keeps deleted files, and trusts the times of the others.
  const scratch = await Deno.makeTempDir({ prefix: "lux9-" });
  await using work = new AsyncDisposableStack();
  work.defer(() => Deno.remove(scratch, { recursive: true }));
  const settings = join(scratch, "setup.cfg");
  await Deno.writeTextFile(
    settings,
    `[build]\nbuild_base = ${scratch}/build\n[aliases]\nbdist_wheel = clean --all bdist_wheel\n`,
  );
  const code = await run([...command, "install", ...flags, ...args], {
    DIST_EXTRA_CONFIG: settings,
    PIP_DISABLE_PIP_VERSION_CHECK: "1",
    PIP_ROOT_USER_ACTION: "ignore",
    // These settings of a user's would refuse --target.
    PIP_USER: "0",
    PIP_REQUIRE_VIRTUALENV: "0",
  });
  if (code !== 0) throw new NineError("EIO", `pip could not fetch ${what}, and has printed the reason above`);
}
