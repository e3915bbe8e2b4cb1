import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { Errno, exists } from "../../../os/mod.ts";
import { CHANNEL, CODE, launcherFile, Steps } from "./launcher.ts";

for (const architecture of ["x86_64", "aarch64"] as const) {
  const assembled = `the launcher's bytes for ${architecture} are the instructions beside them`;
  const hasAssembler = exists("/usr/bin/llvm-mc");
  if (!hasAssembler) console.log(`SKIP ${assembled}: needs the package llvm`);
  Deno.test(assembled, { ignore: !hasAssembler }, () => {
    const syntax = architecture === "x86_64" ? [".intel_syntax noprefix"] : [];
    const input = [...syntax, ...CODE[architecture].map(([, text]) => text)].join("\n");
    const { stdout, stderr } = spawnSync("/usr/bin/llvm-mc", [`-triple=${architecture}`, "-filetype=obj"], {
      input,
    });
    assert.ok(
      stdout.includes(Buffer.from(CODE[architecture].map(([hex]) => hex).join(""), "hex")),
      `${stderr}`,
    );
  });

  const stops =
    `the launcher for ${architecture} makes its calls in order, and stops at the first that must not fail and does`;
  const emulator = architecture === Deno.build.arch
    ? ""
    : ["", "-static"].map((end) => `/usr/bin/qemu-${architecture}${end}`).find(exists);
  if (emulator === undefined) console.log(`SKIP ${stops}: needs the package qemu-user`);
  Deno.test(stops, { ignore: emulator === undefined }, () => {
    const folder = Deno.makeTempDirSync();
    try {
      Deno.writeFileSync(`${folder}/launcher`, launcherFile(architecture), { mode: 0o755 });
      // A file as the channel: the report is written behind the list.
      const run = (list: Uint8Array) => {
        Deno.writeFileSync(`${folder}/channel`, list);
        const script = `exec ${emulator} ./launcher ${CHANNEL}<>channel`;
        const { status } = spawnSync("bash", ["-c", script], { cwd: folder });
        return { status, report: Deno.readFileSync(`${folder}/channel`).subarray(list.length) };
      };
      const stepsEntering = (path: string) => {
        const steps = new Steps(architecture);
        steps.add("First", "chdir", "/");
        steps.attempt("chdir", `${folder}/never`);
        steps.add("Second", "chdir", path);
        steps.add("Third", "exit_group", 7);
        return steps;
      };
      assert.deepEqual(run(stepsEntering(folder).bytes), { status: 7, report: new Uint8Array() });
      const failing = stepsEntering(`${folder}/missing`);
      const { status, report } = run(failing.bytes);
      assert.deepEqual(
        [status, failing.failureIn(report)],
        [127, {
          purpose: "Second",
          errno: Errno.ENOENT,
        }],
      );
      assert.equal(run(new Uint8Array()).status, 127, "without a list, as when the node has died");
    } finally {
      Deno.removeSync(folder, { recursive: true });
    }
  });
}
