import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { LAUNCHER } from "../../../os/mod.ts";
import { slow } from "../../support/form.ts";
import { inFolder, ok } from "../../support/lux9_command.ts";
import { until } from "../../support/slowness.ts";
import { shellIn, textsIn } from "./files.ts";

Deno.test("a first backup that is killed during its scan has a vault and a paper key", () =>
  inFolder(async (top) => {
    const home = ["--home", `${top}/home`];
    const settings = `${top}/home/lux9.yaml`;
    shellIn(top)("mkdir docs; echo work >docs/text");
    {
      // The scan waits for a file that a program keeps writing.
      using log = Deno.createSync(`${top}/docs/log`);
      using _writing = setInterval(() => log.writeSync(new Uint8Array([10])), 50);
      using out = Deno.createSync(`${top}/out`);
      const child = spawn(LAUNCHER, ["vault", "add", "docs", "./usb", ...home], { cwd: top });
      child.stdout.on("data", (bytes) => out.writeSync(bytes));
      const closed = once(child, "close");
      await until(
        "the folder is added",
        () => existsSync(settings) && /folders:/.test(Deno.readTextFileSync(settings)),
      )
        .finally(() => child.kill("SIGKILL"));
      await closed;
    }
    shellIn(top)("grep -o 'AGE-SECRET.*' out >key");
    await ok("vault", "sync", ...home);
    await ok("vault", "restore", `${top}/usb`, "--key", `${top}/key`, "--to", `${top}/got`, ...home);
    assert.deepEqual(textsIn(`${top}/got`), { log: "", text: "work" });
  }));

slow.test("a volume is not taken for the folder of the same name", () =>
  inFolder(async (top) => {
    const home = ["--home", `${top}/home`];
    shellIn(top)("mkdir data; echo work >data/results");
    assert.match(await ok("vault", "add", `${top}/data`, `${top}/usb`, "--dry-run", ...home), /1 file, 5 B/);
    const { status, stderr } = spawnSync(LAUNCHER, ["vault", "add", "data", "./usb", ...home], {
      cwd: top,
      encoding: "utf8",
    });
    assert.match(stderr, /both a volume and the folder .* write \.\/data/);
    assert.deepEqual([status, existsSync(`${top}/usb`)], [2, false]);
  }));
