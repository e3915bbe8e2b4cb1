import { NineError } from "../../../os/mod.ts";
import { findTool } from "../find_tool.ts";
import type { Tool } from "../languages.ts";
import type { RunTool } from "../script/bundle.ts";

/** As `python3 -m pip`, but without the current folder in the path: the user's script may be called csv.py. */
const COMMAND = [
  "python3",
  "-c",
  "import sys; sys.path = [p for p in sys.path if p]; import runpy; runpy.run_module('pip', run_name='__main__')",
] as const;

const PIP: Tool = {
  name: "pip",
  probe: [...COMMAND, "--version"],
  answer: /^pip (\S+)/,
  tested: "23",
  install: "on Debian, apt-get install python3 python3-pip",
};

/** Unpacks wheels into the folder `target`. No package's code runs, and the machine's Python stays as it is. */
export async function pipInstall(
  what: string,
  args: readonly string[],
  target: string,
  run: RunTool,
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
  ];
  const code = await run([...COMMAND, "install", ...flags, ...args], {
    PIP_DISABLE_PIP_VERSION_CHECK: "1",
    PIP_ROOT_USER_ACTION: "ignore",
    // These settings of a user's would refuse --target.
    PIP_USER: "0",
    PIP_REQUIRE_VIRTUALENV: "0",
  });
  if (code !== 0) throw new NineError("EIO", `pip could not fetch ${what}, and has printed the reason above`);
}
