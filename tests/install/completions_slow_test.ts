import assert from "node:assert/strict";
import { dirname } from "node:path";
import { SHELLS } from "../../cli/help/completion/script.ts";
import { mustRun, which } from "../interop/command.ts";
import { startLux9 } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { LAUNCHER } from "../../os/mod.ts";

const TYPIST = new URL("press_tab.py", import.meta.url).pathname;
const ODD = `/data/odd $(echo x) 'ü" *!`;

/** What is typed behind `lux9`, and the last word that the shell then passes. */
const CASES: Record<string, string> = {
  "snaps\t": "snapshot",
  "ls --j\t": "--json",
  "translator new x --lang=r\t": "--lang=rust",
  "volume info d\t": "data",
  "snapshot diff data m\t": "monday",
  "ls -la /da\to\t": ODD,
  "cat /data/odd\\ \t": ODD,
  "cat '/data/od\t": ODD,
  "cat /data/12:\t": "/data/12:30",
  "put scr\t": "script",
  "put script /data/1\t": "/data/12:30",
  "--home ~/none cat /data/1\t": "/data/1",
};

for (const shell of SHELLS) {
  const missing = [shell, "python3"].find((program) => !which(program));
  interopTest(
    `${shell} completes commands, paths of the tree and volumes`,
    missing && `needs ${missing}`,
    () =>
      inFolder(async (folder) => {
        const home = ["--home", `${folder}/lux9`];
        await using _node = await startLux9(["up", ...home], "serves your tree");
        for (const path of [ODD, "/data/12:30", "/data/1\x1b[2J"]) await ok(...home, "put", "-", path);
        await ok(...home, "snapshot", "create", "data", "monday");
        await Deno.writeTextFile(`${folder}/script`, await ok("completions", shell));
        // Else fish makes completions from all manual pages, in the background.
        await Deno.mkdir(`${folder}/fish/generated_completions`, { recursive: true });
        const PATH = `${dirname(LAUNCHER)}:${Deno.env.get("PATH")}`;
        const places = { XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder, XDG_CACHE_HOME: folder };
        const lines = Object.keys(CASES).map((keys) => `lux9 ${keys}`);
        const said = await mustRun("python3", [TYPIST, shell, "./script", ...lines], {
          cwd: folder,
          env: { PATH, LC_ALL: "C.UTF-8", INPUTRC: "/dev/null", ...places },
          timeoutMs: 300_000,
        });
        assert.deepEqual(JSON.parse(said).map((words: string[]) => words.at(-1)), Object.values(CASES));
      }),
  );
}
