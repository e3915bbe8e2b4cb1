import assert from "node:assert/strict";
import { LAUNCHER } from "../../../os/mod.ts";

Deno.test("an unknown command runs lux9-NAME from PATH, and a built-in one never does", async () => {
  const folder = await Deno.makeTempDir();
  try {
    for (const name of ["hello", "version", "restore"]) {
      await Deno.writeTextFile(`${folder}/lux9-${name}`, `#!/bin/sh\nprintf '[%s]' "$LUX9" "$@"\nexit 7\n`, {
        mode: 0o755,
      });
    }
    const lux9 = async (...args: string[]) => {
      const env = { PATH: `${folder}:${Deno.env.get("PATH")}` };
      const { code, stdout } = await new Deno.Command(LAUNCHER, { args, env }).output();
      return [code, new TextDecoder().decode(stdout).replace(`[${LAUNCHER}]`, "ran ")];
    };
    assert.deepEqual(await lux9("--home", "hello", "hello", "a b", "--help"), [
      7,
      "ran [--home][hello][a b][--help]",
    ]);
    assert.deepEqual(await lux9("help", "hello"), [7, "ran [--help]"]);
    assert.equal((await lux9("restore", "--help"))[0], 0);
    assert.equal((await lux9("version"))[0], 0);
    assert.deepEqual(await lux9("x/../lux9-hello"), [2, ""]);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
