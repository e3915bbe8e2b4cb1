import assert from "node:assert/strict";
import { copyOwnLux9 } from "../../cli/machine/lux9_copy.ts";
import { parseNotice } from "../../cli/machine/notices/licences.ts";
import { NOTICES_FILE } from "../../cli/machine/notices/third_party.ts";
import { describeRelease } from "../../node/releases/manifest/mod.ts";
import {
  isInDist,
  ownInstallation,
  PACKAGE_FOLDER,
  ProgramFiles,
  programOf,
} from "../../node/releases/program/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { WASMTIME } from "../support/skip.ts";

interopTest(
  "this checkout attests as the source of the copy that bundles, deploy, Debian packages and images take, which has its notices",
  WASMTIME.isThere() ? undefined : WASMTIME.reason,
  () =>
    inFolder(async (folder) => {
      await copyOwnLux9(folder, Deno.build.arch, folder);
      const { files } = await describeRelease(folder);
      const signed = programOf(files.filter(({ path }) => !isInDist(path)));
      assert.equal((await new ProgramFiles(ownInstallation()).measure()).digest, signed.digest);

      const notices = parseNotice(await Deno.readTextFile(`${folder}/${NOTICES_FILE}`));
      const textOf = (name: string) => notices.find((one) => one.name === name)?.texts.join("\n") ?? "";
      assert.match(textOf("Deno"), /the Deno authors/);
      assert.match(textOf("wasmtime"), /LLVM Exceptions/);
      assert.match(textOf("esbuild"), /Evan Wallace/, "its text is in LICENSE.md");
      assert.match(textOf("comrak"), /Redistribution and use/, "it is in a module of the gallery");
      const shipped = new Set(files.flatMap(({ path }) => PACKAGE_FOLDER.exec(path)?.[1] ?? []));
      assert.ok(shipped.size > 100);
      assert.deepEqual([...shipped].filter((name) => textOf(name).length < 200), []);
    }),
);
