import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mustRun, run, which } from "../../../tests/interop/command.ts";
import { interopTest } from "../../../tests/interop/interop_test_case.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { pipInstall } from "./pip.ts";

const WHEELS = String.raw`
import sys, zipfile
needs = 'Requires-Dist: newer; python_version >= "3.99"\nRequires-Dist: older; python_full_version < "3.99"\n'
for name in "app", "newer", "older":
    with zipfile.ZipFile(f"{sys.argv[1]}/{name}-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr(f"{name}.py", "")
        wheel.writestr(f"{name}-1.dist-info/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: 1\n" + needs * (name == "app"))
        wheel.writestr(f"{name}-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr(f"{name}-1.dist-info/RECORD", "")`;

const hasPip = which("python3") && (await run("python3", ["-c", "import pip"])).code === 0;

interopTest(
  "pipInstall chooses dependencies for the given Python, not the machine's",
  hasPip ? undefined : "needs pip",
  () =>
    inFolder(async (folder) => {
      await mustRun("python3", ["-c", WHEELS, folder]);
      await pipInstall(
        "app",
        ["--no-index", `--find-links=${folder}`, "app"],
        `${folder}/got`,
        async ([program, ...args], env) => (await run(program, args, { env })).code,
        "3.99",
      );
      assert.deepEqual(["newer", "older"].filter((name) => existsSync(`${folder}/got/${name}.py`)), [
        "newer",
      ]);
    }),
);
