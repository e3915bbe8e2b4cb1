/** Through `lux9 mount --with 9pfuse`, common programs print and write the same as on a disk, or fail loudly. */
import assert from "node:assert/strict";
import { mustRun, run, which } from "../command.ts";
import { interopTest } from "../interop_test_case.ts";
import { ninepfuseMissing } from "../ninepfuse.ts";
import { startNode } from "../server.ts";
import { PROGRAMS, SAMPLE } from "./common_programs.ts";
import { mountWith9pfuse } from "./rig.ts";

interface Exception {
  readonly complaint: RegExp;
  /** A part of the script and its replacement, with which the program must equal a disk. */
  readonly workaround?: readonly [string, string];
}

/** The programs that may complain. docs/reference/mounting.md lists them. */
const EXCEPTIONS: Readonly<Record<string, Exception>> = {
  cp: { complaint: /failed to preserve ownership/, workaround: ["-rp", "-r --preserve=mode,timestamps"] },
  ln: { complaint: /Function not implemented/ },
  mv: { complaint: /failed to preserve ownership/ },
  rsync: { complaint: /mkstemp .* Permission denied/, workaround: ["-rt", "-rt --inplace"] },
  sqlite3: { complaint: /unable to open database/ },
  tar: { complaint: /Cannot change ownership/, workaround: ["-C out", "-C out --no-same-owner"] },
  xz: { complaint: /Cannot set the file (owner|group)/, workaround: ["xz -", "xz -qQ -"] },
};
/** Prints each name below the working directory with its type and mode, and each file's checksum. */
const CONTENTS =
  "find . -mindepth 1 -printf '%P %y %m\\n' | sort; find . -type f -exec cksum {} + | sort -k 3";

interopTest("9pfuse: forty programs equal a disk, or fail loudly", ninepfuseMissing(), async (t) => {
  assert.equal(Object.keys(PROGRAMS).length, 40);
  await using node = await startNode({ volumeAt: "/data" });
  await using mount = await mountWith9pfuse(node.socket!);
  await mustRun("sh", ["-ec", SAMPLE], { cwd: mount.folder });
  async function play(script: string, folder: string) {
    const setUp = `umask 022; mkdir -p "$1"; cp -r src "$1"; cd "$1"`;
    const options = { cwd: mount.folder, env: { LC_ALL: "C" } };
    const outcome = await run("sh", ["-ec", `${setUp}\n${script}`, "sh", folder], options);
    return {
      ...outcome,
      contents: await mustRun("sh", ["-ec", `cd "$1"; ${CONTENTS}`, "sh", folder], options),
    };
  }
  for (const [name, script] of Object.entries(PROGRAMS)) {
    const isMissing = which(name) === undefined;
    if (isMissing) console.log(`SKIP ${name}: needs ${name} on PATH`);
    await t.step({
      name,
      ignore: isMissing,
      async fn() {
        const onDisk = await play(script, `disk/${name}`);
        assert.equal(onDisk.code, 0, onDisk.stderr);
        const mounted = await play(script, `tree/data/${name}`);
        if (!(name in EXCEPTIONS) || mounted.stderr === "") return assert.deepEqual(mounted, onDisk);
        const { complaint, workaround } = EXCEPTIONS[name];
        assert.match(mounted.stderr, complaint);
        if (mounted.code === 0) assert.deepEqual({ ...mounted, stderr: "" }, onDisk);
        if (workaround) {
          assert.deepEqual(await play(script.replaceAll(...workaround), `tree/data/${name}.2`), onDisk);
        }
      },
    });
  }
});
